// Package server runs the control plane of a standalone cluster: etcd, kube-apiserver, a few of Kubernetes' controllers and the manager.
package server

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/moby/sys/mountinfo"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/quorate/quorate/cmd/quorate/internal/standalone/datadir"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/internal/pki"
	"github.com/quorate/quorate/internal/position"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/apiservers"
	"github.com/quorate/quorate/pkg/version"
)

// LocalURL reaches the API server on its own host.
var LocalURL = "https://127.0.0.1:" + strconv.Itoa(objects.APIPort)

// Server is one run of the control plane.
type Server struct {
	Node string
	// OnDisk says that the group's disk is mounted. Local data then moves there.
	OnDisk bool
	// Rebuilt says that the local data replaces any on the disk.
	Rebuilt bool
	// Output receives the logs of all components.
	Output *os.File
	// Populate, if set, creates the cluster's objects. It runs after the CRDs are applied, and before the group is.
	Populate func(context.Context) error
	// Seen returns the newest state of the data that this host knows, also with an error.
	// It is nil only for data that no agent has seen, which has nothing to be compared with.
	Seen func(context.Context) (position.Position, error)
	// SavedKeys, if set, returns this host's copy of the data's keys, or nil.
	SavedKeys func() map[string][]byte

	// restart is nil outside the group's process.
	restart  func(cause error)
	log      *slog.Logger
	dir      datadir.Dir
	settings datadir.Settings
	own      datadir.Versions
	pki      pki.ControlPlane
}

// run returns when ctx ends, or when etcd or the API server exits. The caller must hold the data lock.
func (s *Server) run(ctx context.Context, onApplied func()) error {
	if err := s.prepare(ctx); err != nil {
		return err
	}
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	fatal := func(err error) bool {
		fail(err)
		return false
	}
	restart := func(err error) bool {
		s.log.Error("Restarting a component", "error", err)
		return true
	}
	seen := s.readSeen(ctx)
	etcd := etcdClient(filepath.Join(RunDir, etcdSocket))
	// A killed etcd leaves its socket behind, and version 3.4 does not replace it.
	if err := os.RemoveAll(string(etcd)); err != nil {
		return err
	}
	etcdExited := func(err error) bool {
		return fatal(fmt.Errorf("%w; if its data is damaged, run `quorate control-plane rebuild` on this host", err))
	}
	defer s.start(s.etcd(), etcdExited)()
	if err := s.checkCurrent(ctx, etcd, <-seen); err != nil {
		return err
	}
	go s.every(ctx, 10*time.Second, "reclaim space in etcd", etcd.reclaim)
	go s.every(ctx, pki.CheckInterval, "renew the certificates", s.ensureCertificates)
	defer s.start(s.apiServer(), fatal)()
	if err := s.awaitAPI(ctx); err != nil {
		return err
	}
	r := &reconciler{Server: s, onApplied: onApplied}
	if s.own != s.settings.Versions || s.Populate != nil { // the manager needs this version's CRDs
		s.attempt(ctx, "install the manifests", r.install)
	}
	s.attempt(ctx, "release the previous manager's Lease", r.releaseLease)
	defer s.start(s.manager(), restart)()
	defer s.start(s.controllerManager(), restart)()
	if s.Populate != nil {
		if err := s.Populate(ctx); err != nil {
			return err
		}
	}
	go s.every(ctx, pruneInterval, "delete the oldest Events", r.pruneEvents)
	s.every(ctx, time.Second, "update the control plane's objects", r.step)
	return context.Cause(ctx)
}

func (s *Server) prepare(ctx context.Context) (err error) {
	s.log = slog.New(slog.NewTextHandler(s.Output, nil))
	root := datadir.Default
	if s.OnDisk {
		if mounted, _ := mountinfo.Mounted(root.Mount()); !mounted {
			return fmt.Errorf("the control plane's disk is not mounted on %s", root.Mount())
		}
		if err := root.MoveToDisk(); err != nil {
			s.log.Error("Failed to move the data to the disk; the API stays on this host", "error", err)
		}
	}
	if s.dir, err = root.Open(s.OnDisk); err != nil {
		return err
	}
	if s.settings, err = s.dir.Settings(); err != nil {
		return err
	}
	if neverReady := s.settings.Versions == (datadir.Versions{}); neverReady {
		if s.Populate == nil {
			return fmt.Errorf("%s is unfinished: repeat `quorate init` or `quorate control-plane rebuild`", s.dir)
		}
		if err := os.RemoveAll(s.dir.Etcd()); err != nil { // it has no objects, and may be half created
			return err
		}
	}
	kubernetes, err := proc.Output(ctx, proc.Command{Path: filepath.Join(LibDir, "kube-apiserver"), Args: []string{"--version"}})
	if err != nil {
		return err
	}
	s.own = datadir.Versions{Quorate: version.Version, Kubernetes: strings.TrimSpace(strings.TrimPrefix(kubernetes, "Kubernetes"))}
	if err := root.Prepare(s.dir, s.settings, s.own); err != nil {
		return err
	}
	s.pki = pki.ControlPlane{
		Dir: s.dir.PKI(), RunDir: pki.RunDir, Host: pki.Host{Dir: pki.HostDir},
		Node: s.Node, Server: LocalURL, Names: []string{s.settings.Address.Addr().String()},
	}
	if err := s.replaceRevokedKeys(ctx); err != nil {
		return err
	}
	return s.ensureCertificates(ctx)
}

func (s *Server) ensureCertificates(ctx context.Context) error { return s.pki.Ensure(ctx, time.Now()) }

func adminConfig() (*rest.Config, error) {
	return clientcmd.BuildConfigFromFlags(LocalURL, pki.Host{Dir: pki.HostDir}.AdminKubeconfig())
}

func awaitReady(ctx context.Context) error {
	cfg, err := adminConfig()
	if err != nil {
		return err
	}
	api, err := apiservers.New(rest.AnonymousClientConfig(cfg), nil)
	if err != nil {
		return err
	}
	defer api.CloseAll()
	return await(ctx, api.Probe)
}

// awaitAPI waits until the API server is ready. The first time, it records that etcd has data.
func (s *Server) awaitAPI(ctx context.Context) error {
	if err := awaitReady(ctx); err != nil || s.settings.Versions != (datadir.Versions{}) {
		return err
	}
	first := s.settings
	first.Versions = s.own
	return s.dir.SetSettings(first)
}

func await(ctx context.Context, check func(context.Context) error) error {
	_ = wait.PollUntilContextCancel(ctx, 100*time.Millisecond, true, func(ctx context.Context) (bool, error) { return check(ctx) == nil, nil })
	return context.Cause(ctx)
}

func (s *Server) every(ctx context.Context, interval time.Duration, what string, do func(context.Context) error) {
	wait.UntilWithContext(ctx, func(ctx context.Context) { s.attempt(ctx, what, do) }, interval)
}

func (s *Server) attempt(ctx context.Context, what string, do func(context.Context) error) {
	limited, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	if err := do(limited); err != nil && ctx.Err() == nil {
		s.log.Error("Failed to "+what, "error", err)
	}
}
