package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/internal/hostshutdown"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/localapi"
	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/pkg/runstate"
	"github.com/quorate/quorate/pkg/systemd"
)

const (
	// exitPoll is short because a replacement for a dead agent must start within the lease.
	exitPoll = 20 * time.Millisecond
	// hungAfter is how long an agent may leave its socket unanswered during a shutdown.
	hungAfter = 20 * time.Second
	// installRetry is the pause between attempts to install the shutdown unit, or the agent for the next boot.
	installRetry = 10 * time.Second
	// installWait is how long the shutdown unit may delay the first agent after a boot.
	installWait = 20 * time.Second
)

func shutdownCommand() *cobra.Command {
	var runDir string
	cmd := &cobra.Command{
		Use:   "shutdown",
		Short: "Move this host's groups away, leave the cluster and stop the agent",
		Long: "Move this host's groups away, leave the cluster and stop the agent. Groups that cannot move are stopped in order.\n" +
			"Call this from the shutdown script of a host without systemd. With systemd, a reboot and `systemctl stop quorate-agent` do the same.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			request, err := hostshutdown.Request(runDir)
			if err != nil {
				return err
			}
			defer request.Close()
			return awaitShutdown(cmd.Context(), runDir)
		},
	}
	cmd.Flags().StringVar(&runDir, "run-dir", defaultRunDir, "the agent's run directory")
	return cmd
}

// awaitShutdown waits until the agent has exited. It fails if the agent hangs, dies or leaves resources running.
func awaitShutdown(ctx context.Context, runDir string) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() { cancel(watchForHang(ctx, runDir)) }()
	for hostshutdown.Inhibited(runDir) {
		if !sleep(ctx, exitPoll) {
			return context.Cause(ctx)
		}
	}
	lease, err := runstate.ReadLease(runDir)
	if err != nil && !errors.Is(err, runstate.ErrNoLease) {
		return err
	}
	if lease.Active || lease.PID != 0 {
		return errors.New("the agent did not complete the shutdown, and resources may still run: start the agent and try again")
	}
	return nil
}

// watchForHang returns an error once the agent has not answered for hungAfter.
func watchForHang(ctx context.Context, runDir string) error {
	client := &localapi.Client{RunDir: runDir}
	for answered := time.Now(); sleep(ctx, time.Second); {
		call, cancel := context.WithTimeout(ctx, hungAfter)
		err := client.Call(call, nodeagent.OpQuorumStatus, nodeagent.Nothing{}, &nodeagent.QuorumStatus{})
		cancel()
		if err == nil {
			answered = time.Now()
		} else if time.Since(answered) > hungAfter {
			return fmt.Errorf("the agent has not answered for %s: %w", hungAfter, err)
		}
	}
	return nil
}

// runOnHostShutdown is the stop command of the package's shutdown unit. systemd restarts nothing during a shutdown, so this process
// becomes the agent if the running one dies or hangs.
func runOnHostShutdown(ctx context.Context, opts nodeagent.Options) error {
	if stopping, err := systemd.New().ShuttingDown(ctx); !stopping {
		return err
	}
	request, err := hostshutdown.Request(opts.RunDir)
	if err != nil {
		return err
	}
	defer request.Close()
	if err = awaitShutdown(ctx, opts.RunDir); err == nil || ctx.Err() != nil {
		return err
	}
	if ok, err := resolveNode(ctx, &opts); !ok {
		return err
	}
	opts.Log.Info("Replacing the agent to complete the shutdown", "reason", err.Error())
	opts.Relieve = true
	return nodeagent.Run(ctx, opts)
}

// shutDownOnStop returns the context for an agent that runs as a systemd service. It ends with signalled on a restart. On a stop it
// stays open, and the agent exits by itself after a planned shutdown.
func shutDownOnStop(signalled context.Context, service *hostshutdown.Service, opts nodeagent.Options) context.Context {
	ctx, cancel := context.WithCancel(context.WithoutCancel(signalled))
	context.AfterFunc(signalled, func() {
		defer cancel()
		stopping, err := service.DelayStop(ctx)
		if err != nil {
			opts.Log.Error(err, "Failed to coordinate the stop with systemd; the guardian kills what runs unless another agent starts")
		}
		if stopping {
			requestOwnShutdown(ctx, opts)
		}
	})
	return ctx
}

// requestOwnShutdown holds a request until the process exits, ctx ends or the shutdown times out.
func requestOwnShutdown(ctx context.Context, opts nodeagent.Options) {
	request, err := hostshutdown.Request(opts.RunDir)
	if err != nil {
		opts.Log.Error(err, "Failed to begin a planned shutdown; the guardian kills what runs")
		return
	}
	defer request.Close()
	sleep(ctx, hostshutdown.Timeout)
}

// installBeforeJoining keeps the first agent after a boot from taking groups that a shutdown would kill. Later agents do
// not wait, because they must resume within the lease. The wait is limited, because the unit starts after others, which
// may need this host's vote.
func installBeforeJoining(ctx context.Context, manager *systemd.Manager, runDir string) {
	_, err := nodeagent.ReadLocalStatus(runDir)
	firstSinceBoot := errors.Is(err, nodeagent.ErrNoStatus) && !hostshutdown.Inhibited(runDir)
	if !firstSinceBoot || !hostshutdown.HasSystemd() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, installWait)
	defer cancel()
	_ = hostshutdown.InstallPodUnit(ctx, manager, runDir) // installPodUnit retries, and reports a failure
}

// installPodUnit installs the shutdown unit on the pod's host, retrying until ctx ends.
func installPodUnit(ctx context.Context, manager *systemd.Manager, opts nodeagent.Options) {
	if !hostshutdown.HasSystemd() {
		opts.Log.Info("The host does not run systemd: drain its Node before a shutdown")
		return
	}
	for {
		stopping, err := manager.ShuttingDown(ctx)
		if stopping {
			requestOwnShutdown(ctx, opts) // the kubelet restarted the container during the shutdown
			return
		}
		if err == nil {
			err = hostshutdown.InstallPodUnit(ctx, manager, opts.RunDir)
		}
		if err == nil || ctx.Err() != nil {
			return
		}
		opts.Log.Error(err, "Failed to install the shutdown unit; until a retry succeeds, a reboot kills this host's groups")
		sleep(ctx, installRetry)
	}
}

// sleep returns false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	return tick.Sleep(ctx, d) == nil
}
