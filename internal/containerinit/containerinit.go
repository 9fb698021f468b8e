// Package containerinit is the init process of a container that is a cluster node. It does for the agent what systemd does on a host: it
// restarts an agent that has died, reaps orphans, and turns the stop signal into a planned shutdown.
package containerinit

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/internal/hostshutdown"
)

// Marker is in the environment of a container with clusterSupport. systemd and other programs read the same variable.
const Marker = "container=quorate"

const (
	// startup is how long the first agent must live for its flags and its state to count as usable.
	startup = 10 * time.Second
	// restartInterval is the least time between two starts. It is well below a lease.
	restartInterval = 200 * time.Millisecond
)

// Wanted reports whether this process is the first one of a container with clusterSupport.
func Wanted() bool { return os.Getpid() == 1 && slices.Contains(os.Environ(), Marker) }

// Run runs this program again, with the same arguments, as the agent. When ctx ends, it asks the agent to move its groups away and leave
// the cluster. It returns when the agent has shut down, or if the first agent fails during its startup.
func Run(ctx context.Context, runDir string, log logr.Logger) error {
	requests := make(chan io.Closer, 1) // keeps the request open
	defer func() {
		if len(requests) > 0 {
			_ = (<-requests).Close()
		}
	}()
	defer context.AfterFunc(ctx, func() {
		request, err := hostshutdown.Request(runDir)
		if err != nil {
			log.Error(err, "Failed to begin a planned shutdown; the container is killed when its stop timeout expires")
			return
		}
		requests <- request
	})()
	for first := true; ; first = false {
		started := time.Now()
		status, err := runAgent()
		switch {
		case err != nil && first:
			return err
		case err != nil:
			log.Error(err, "Failed to restart the agent; retrying")
		case status.Exited() && status.ExitStatus() == 0 && hostshutdown.Requested(runDir):
			return nil
		case first && status.ExitStatus() > 0 && time.Since(started) < startup:
			return fmt.Errorf("the agent exited with status %d during its startup", status.ExitStatus())
		default:
			log.Info("The agent has exited; restarting it", "waitStatus", int(status))
		}
		time.Sleep(restartInterval - time.Since(started))
	}
}

// runAgent starts an agent and reaps all children until that one has exited.
func runAgent() (syscall.WaitStatus, error) {
	agent, err := syscall.ForkExec("/proc/self/exe", os.Args, &syscall.ProcAttr{
		Env: os.Environ(), Files: []uintptr{0, 1, 2}, Sys: &syscall.SysProcAttr{Setsid: true},
	})
	if err != nil {
		return 0, fmt.Errorf("starting the agent: %w", err)
	}
	for {
		var status syscall.WaitStatus
		switch pid, err := syscall.Wait4(-1, &status, 0, nil); {
		case pid == agent:
			return status, nil
		case err != nil && !errors.Is(err, syscall.EINTR):
			return 0, fmt.Errorf("waiting for the agent: %w", err)
		}
	}
}
