package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"
	"runtime"
	"syscall"
	"time"

	"github.com/go-logr/logr"
	"github.com/go-logr/zapr"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"k8s.io/klog/v2"

	"github.com/quorate/quorate/internal/containerinit"
	"github.com/quorate/quorate/internal/hostshutdown"
	"github.com/quorate/quorate/internal/hostview"
	"github.com/quorate/quorate/pkg/addressguard"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/guardian"
	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/pkg/onhost"
	"github.com/quorate/quorate/pkg/resourcehost"
	"github.com/quorate/quorate/pkg/resourcetype/container"
	"github.com/quorate/quorate/pkg/runstate"
	"github.com/quorate/quorate/pkg/version"
	"github.com/quorate/quorate/pkg/watchdog"
)

const defaultRunDir = hostview.RunDir

// hostFlags are those that the agent and its guardian share.
type hostFlags struct {
	runDir, cgroupRoot, level, sysRqTrigger, containerd, registryConfig string
}

func (h *hostFlags) add(flags *pflag.FlagSet) {
	flags.StringVar(&h.runDir, "run-dir", defaultRunDir, "directory for state that must not survive a reboot, on a tmpfs")
	flags.StringVar(&h.cgroupRoot, "cgroup-root", defaultCgroupRoot(), "parent control group (cgroup v2) of the resources' control groups")
	flags.StringVar(&h.sysRqTrigger, "sysrq-trigger", watchdog.SysRq,
		"file through which the host resets itself if it cannot stop its groups; if empty, the agent only reports the problem")
	flags.StringVar(&h.containerd, "containerd-socket", container.DefaultSocket, "socket of the containerd that runs resources of type Container")
	flags.StringVar(&h.registryConfig, "registry-config-dir", container.DefaultRegistryConfig,
		"directory with a REGISTRY/hosts.toml for each registry that needs mirrors or certificates")
	flags.StringVar(&h.level, "log-level", "info", "debug, info, warn or error")
}

func defaultCgroupRoot() string { return cgroup.Top() + "/quorate" }

func runCommand() *cobra.Command {
	opts := nodeagent.Options{Version: version.Version}
	host := hostFlags{}
	patience := 5 * time.Minute
	onHostShutdown := false
	cmd := &cobra.Command{
		Use:   "run",
		Short: "Run the agent of this host",
		Long: "Run the agent of this host until it receives SIGTERM. Stopping or killing the agent does not stop resources: the next agent\n" +
			"adopts them, and the guardian stops them if no agent starts before the lease expires. A host shutdown, or stopping the\n" +
			"package's systemd unit, moves the groups away first.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if opts.Node == "" || opts.Cluster == "" {
				if onHostShutdown {
					return nil // the package is installed but not configured
				}
				return errors.New("flags --node and --cluster are required: the names of this host's Node and of its Cluster")
			}
			if !opts.Profiling {
				runtime.MemProfileRate = 0 // the table of the heap profile grows to over a megabyte
			}
			log, err := logger(host.level)
			if err != nil {
				return err
			}
			if containerinit.Wanted() {
				return containerinit.Run(cmd.Context(), host.runDir, log.WithName("init"))
			}
			if err := cgroup.Provide(host.cgroupRoot); err != nil {
				log.Error(err, "Resources with processes cannot run on this host")
			}
			opts.RunDir, opts.CgroupRoot, opts.SysRqTrigger = host.runDir, host.cgroupRoot, host.sysRqTrigger
			opts.Log, opts.LogBlockedFor = log, logOutput.BlockedFor
			opts.ContainerdSocket, opts.RegistryConfigDir = host.containerd, host.registryConfig
			if onHostShutdown {
				return runOnHostShutdown(cmd.Context(), opts)
			}
			return runAgent(cmd.Context(), opts, patience)
		},
	}
	flags := cmd.Flags()
	host.add(flags)
	flags.StringVar(&opts.Node, "node", os.Getenv("NODE_NAME"), "name of this host's Node, or a host name with dots that is its spec.hostName (default: $NODE_NAME)")
	flags.StringVar(&opts.Cluster, "cluster", "", "name of the Cluster that the Node belongs to")
	flags.StringVar(&opts.Kubeconfig, "kubeconfig", "", "kubeconfig file with the agent's credentials (default: the pod's service account)")
	flags.StringSliceVar(&opts.Servers, "server", nil,
		"URL of an additional API server (https://HOST:PORT) for the same API; can be repeated")
	flags.StringVar(&opts.StateDir, "state-dir", defaultStateDir, "directory for state that must survive a reboot")
	flags.StringVar(&opts.MetricsAddress, "metrics-bind-address", "0", "address of the metrics endpoint, such as 127.0.0.1:9345; 0 disables it")
	flags.StringVar(&opts.MetricsCertDir, "metrics-cert-dir", "",
		"directory with tls.crt, tls.key and ca.crt, to serve metrics over TLS only to clients with a certificate "+
			"signed by ca.crt (default: plain HTTP on loopback)")
	flags.DurationVar(&patience, "outlive-pod", patience,
		"in a pod: how long the agent waits for the next pod; after that it leaves once the cluster can spare it")
	flags.BoolVar(&onHostShutdown, "on-host-shutdown", false,
		"for quorate-shutdown.service: if the host is shutting down, have the running agent move its groups, and replace it if it dies")
	flags.BoolVar(&opts.UnpinnedRules, "unpinned-rules", false, "keep no copy of the nftables rules that survives a firewall reload; only restore them")
	flags.BoolVar(&opts.Profiling, "profiling", false, "serve Go profiles on the metrics endpoint, under /debug/pprof/")
	return cmd
}

// runAgent runs the agent under its pod, its systemd unit or neither.
func runAgent(ctx context.Context, opts nodeagent.Options, patience time.Duration) error {
	if pod := onhost.Join(); pod != nil {
		return runInPod(ctx, pod, opts, patience)
	}
	if ok, err := resolveNode(ctx, &opts); !ok {
		return err
	}
	if service := hostshutdown.OwnService(); service != nil {
		opts.ShutdownUnit = true
		ctx = shutDownOnStop(ctx, service, opts)
	}
	return runInhibiting(ctx, opts)
}

// runInhibiting runs the agent, and has a shutdown of the host wait for it.
func runInhibiting(ctx context.Context, opts nodeagent.Options) error {
	if inhibitor, err := hostshutdown.Inhibit(opts.RunDir); err != nil {
		opts.Log.Error(err, "Failed to take the shutdown lock; a host shutdown may not wait for this agent")
	} else {
		defer inhibitor.Close()
	}
	return nodeagent.Run(ctx, opts)
}

func guardianCommand() *cobra.Command {
	host, replace := hostFlags{}, false
	cmd := &cobra.Command{
		Use:   "guardian",
		Short: "Stop all resources if the agent is dead or hung when its lease expires (started by the agent)",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			log, err := logger(host.level)
			if err != nil {
				return err
			}
			log = log.WithName("guardian")
			guard, err := nodeagent.Guard(cmd.Context(), runstate.BootTime, log)
			if err != nil {
				log.Info("The address guard is unavailable; addresses are removed without first dropping their traffic")
			}
			err = guardian.Run(cmd.Context(), guardian.Options{
				RunDir: host.runDir, CgroupRoot: host.cgroupRoot, Types: nodeagent.Types(guard, host.containerd, nil), Log: log,
				Stuck: nodeagent.Stuck(watchdog.Host{Trigger: host.sysRqTrigger}, log), Version: version.Version, Replace: replace,
				BeforeKill: addressguard.Seal,
			})
			if errors.Is(err, guardian.ErrRunning) {
				log.Info("Another guardian is already running on this host")
				return nil
			}
			return err
		},
	}
	host.add(cmd.Flags())
	cmd.Flags().BoolVar(&replace, "replace", false, "take over from the running guardian, including its watchdog device")
	return cmd
}

// monitorCommand is the process of one resource; it ends with the agent, which is at the other end of its standard input.
func monitorCommand() *cobra.Command {
	host := hostFlags{}
	cmd := &cobra.Command{
		Use:    "monitor",
		Short:  "Run the code of one resource (started by the agent)",
		Args:   cobra.NoArgs,
		Hidden: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			log, err := logger(host.level)
			if err != nil {
				return err
			}
			log = log.WithName("monitor").WithValues("pid", os.Getpid())
			conn, err := net.FileConn(os.Stdin)
			if err != nil {
				return fmt.Errorf("only the agent can run this command, with a socket as its standard input: %w", err)
			}
			guard, err := nodeagent.Guard(cmd.Context(), runstate.BootTime, log)
			if err != nil {
				log.Info("The address guard is unavailable; addresses are removed without first dropping their traffic")
			}
			return resourcehost.Serve(cmd.Context(), conn, nodeagent.UseRegistryConfig(nodeagent.Types(guard, host.containerd, nil), host.registryConfig), log)
		},
	}
	host.add(cmd.Flags())
	return cmd
}

// logger sends everything, client-go's klog included, through one zap logger as JSON on standard error. Who reads that may end before the process
// does, as a pod: it lives on then, and is not heard.
func logger(level string) (logr.Logger, error) {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	parsed, err := zapcore.ParseLevel(level)
	if err != nil {
		return logr.Discard(), fmt.Errorf("flag --log-level: %w", err)
	}
	log := zapr.NewLogger(zap.New(logCore(logOutput, parsed)))
	klog.SetLogger(log.WithName("client"))
	return log, nil
}
