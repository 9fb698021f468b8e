package server

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/internal/tick"
)

// LibDir has the package's programs.
const LibDir = "/usr/lib/quorate"

// RunDir has the locks, sockets and certificates of a running control plane.
const RunDir = "/run/quorate-control-plane"

const (
	// etcdSocket is relative to the run directory, which only root can enter. etcd requires the form HOST:PORT.
	etcdSocket = "etcd:0"
	// etcdQuota leaves room on a disk of 1 GiB for the write-ahead log and for a defragmentation.
	etcdQuota = 256 << 20
	// gcTarget trades CPU time for memory. Unlike a memory limit, it also suits a large cluster.
	gcTarget = "GOGC=35"
)

// component is a program of the control plane.
type component struct {
	name string
	args []string
	// grace is the time between SIGTERM and SIGKILL.
	grace time.Duration
}

func (s *Server) etcd() component {
	const clients, peers = "unix://" + etcdSocket, "unix://etcd-peer:0"
	return component{name: "etcd", grace: 3 * time.Second, args: []string{
		"--data-dir=" + s.dir.Etcd(), "--log-level=warn",
		"--listen-client-urls=" + clients, "--advertise-client-urls=" + clients,
		"--listen-peer-urls=" + peers, "--initial-advertise-peer-urls=" + peers, "--initial-cluster=default=" + peers,
		"--heartbeat-interval=50", "--election-timeout=250", // the only member waits for one election at each start
		"--quota-backend-bytes=" + strconv.Itoa(etcdQuota), "--max-wals=2", "--snapshot-count=1000",
	}}
}

// apiServer has no grace: it keeps no state, and would wait a minute for its watches.
func (s *Server) apiServer() component {
	services := "10.96.0.0/16"
	if s.settings.Address.Addr().Is6() {
		services = "fd00:10:96::/112"
	}
	return component{name: "kube-apiserver", args: append(slices.Concat(s.pki.APIServerFlags(), s.auditFlags()),
		"--etcd-servers=unix://"+filepath.Join(RunDir, etcdSocket),
		"--etcd-healthcheck-timeout=20s", "--etcd-readycheck-timeout=20s", // a restart does not help a slow disk
		"--secure-port="+strconv.Itoa(objects.APIPort), "--permit-address-sharing",
		"--advertise-address="+s.settings.Address.Addr().String(),
		"--service-cluster-ip-range="+services, "--endpoint-reconciler-type=none",
		"--runtime-config=apps/v1=false,batch/v1=false,autoscaling/v1=false,autoscaling/v2=false",
		"--profiling=false", "--event-ttl="+eventLifetime.String(),
	)}
}

func (s *Server) controllerManager() component {
	return component{name: "kube-controller-manager", args: append(s.pki.ControllerManagerFlags(),
		"--controllers=namespace,garbagecollector,clusterrole-aggregation,csrcleaner,tokencleaner",
		"--leader-elect=false", "--secure-port=0",
	)}
}

func (s *Server) manager() component {
	return component{name: "quorate-manager", grace: time.Second, args: append(slices.Concat(s.pki.ManagerFlags(), s.metricsFlags()),
		"--node="+s.Node, "--enrol-label=",
		"--webhook-port="+strconv.Itoa(objects.WebhookPort), "--webhook-name=127.0.0.1",
	)}
}

// start runs a component until stop is called. onExit reports whether to restart it.
func (s *Server) start(c component, onExit func(error) bool) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			err := s.runOnce(ctx, c)
			if ctx.Err() != nil || !onExit(err) || tick.Sleep(ctx, time.Second) != nil {
				return
			}
		}
	}()
	return func() {
		cancel()
		<-done
	}
}

func (s *Server) runOnce(ctx context.Context, c component) error {
	alive, kill := context.WithCancel(context.WithoutCancel(ctx))
	defer kill()
	terminate := func(pid int) {
		select {
		case <-alive.Done():
		case <-ctx.Done():
			_ = syscall.Kill(pid, syscall.SIGTERM)
			time.AfterFunc(c.grace, kill)
		}
	}
	// The environment is clean because etcd reads ETCD_* and the clients read HTTPS_PROXY.
	err := proc.Run(alive, proc.Command{
		Path: filepath.Join(LibDir, c.name), Args: c.args, Env: []string{gcTarget}, CleanEnv: true, Dir: RunDir,
		Stdout: s.Output, Stderr: s.Output, OnStart: func(pid int) { go terminate(pid) },
	})
	if err != nil {
		return fmt.Errorf("%s failed: %w", c.name, err)
	}
	return fmt.Errorf("%s exited", c.name)
}
