package process

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/guardian"
	"github.com/quorate/quorate/pkg/niceness"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/pidfd"
	"github.com/quorate/quorate/pkg/runstate"
	"github.com/quorate/quorate/pkg/version"
)

const (
	// guardianCheck is shorter than the shortest timeout of a watchdog device: a new guardian feeds it before it resets the host.
	guardianCheck = 200 * time.Millisecond
	// guardianPoll is how often one that runs is asked how it fares. Its end is seen at once.
	guardianPoll = time.Second
	guardianLog  = "guardian.log"
	// maxGuardianLog is where the guardian's log begins anew, at its start.
	maxGuardianLog = 1 << 20
	// startLimit is how long a new guardian may take to get its lock before another one is started.
	startLimit = 3 * time.Second
	// handoverRetry is the interval between attempts to replace a guardian of another version.
	handoverRetry = 5 * time.Second
	// problemGuardianOutdated reports that such an attempt has failed.
	problemGuardianOutdated = "GuardianOutdated"
)

// SupervisorConfig configures a Supervisor.
type SupervisorConfig struct {
	Log logr.Logger
	// These four become the guardian's flags.
	RunDir, CgroupRoot, SysRqTrigger, ContainerdSocket string

	Settings func() *state.Settings
	Problems *state.Problems
	Guards   *Guards
}

// Supervisor starts the guardian when none runs, and replaces a guardian of another version. The guardian outlives the agent.
type Supervisor struct {
	cfg SupervisorConfig

	config  runstate.GuardConfig
	written bool
	// children counts the guardian processes of this agent that have not exited.
	children atomic.Int32
	// lastHandover is when a successor was last started.
	lastHandover time.Time
	// startingSince is when a guardian was started that has not been seen running yet.
	startingSince time.Time
	// watchdogTimeout is that of the device that the last running guardian had armed, or zero.
	watchdogTimeout time.Duration
}

// NewSupervisor returns a supervisor.
func NewSupervisor(cfg SupervisorConfig) *Supervisor { return &Supervisor{cfg: cfg} }

// Run keeps a guardian running until ctx ends.
func (sv *Supervisor) Run(ctx context.Context) {
	for ctx.Err() == nil {
		sv.configure()
		status, running := guardian.Status(sv.cfg.RunDir)
		// A handover leaves the status empty for an instant, while the watchdog stays armed.
		if !running || status.PID != 0 || time.Since(sv.lastHandover) > handoverRetry {
			sv.note(status, running)
		}
		if running {
			sv.startingSince = time.Time{}
			sv.cfg.Problems.SetOne(v1alpha1.ProblemNoGuardian, "", "")
			sv.upgrade(status)
		} else if err := sv.startMissing(); err != nil {
			sv.cfg.Log.Error(err, "Failed to start the guardian")
			sv.cfg.Problems.SetOne(v1alpha1.ProblemNoGuardian, "", "the guardian is not running, so resources keep running if the agent hangs: "+err.Error())
		}
		// Shares of the CPU begin to count, and its niceness no longer does, when the first resource beside it has a limit.
		if err := sv.own().Favour(); err != nil {
			sv.cfg.Log.V(1).Info("Failed to raise the guardian's priority", "reason", err.Error())
		}
		sv.rest(ctx, status.PID)
	}
}

// startMissing starts a guardian, unless one is still starting. On an overloaded host, further attempts would take
// the CPU from that one and from the agent's heartbeats. A guardian that has exited is replaced at once.
func (sv *Supervisor) startMissing() error {
	limit := startLimit
	if sv.watchdogTimeout > 0 {
		// The device is still armed, so a start that hangs must leave time for another before the reset.
		limit = min(limit, sv.watchdogTimeout/4)
	}
	stillStarting := sv.children.Load() > 0 && time.Since(sv.startingSince) < limit
	if stillStarting {
		return nil
	}
	sv.startingSince = time.Now()
	return sv.start()
}

// upgrade starts a successor for a guardian of another version, which may not know how to stop what this agent starts.
func (sv *Supervisor) upgrade(status runstate.GuardStatus) {
	if status.Version == version.Version {
		sv.cfg.Problems.SetOne(problemGuardianOutdated, "", "")
		return
	}
	if status.PID == 0 || sv.children.Load() > 0 || time.Since(sv.lastHandover) < handoverRetry {
		return
	}
	if !sv.lastHandover.IsZero() {
		sv.cfg.Problems.SetOne(problemGuardianOutdated, "", fmt.Sprintf("the guardian (process %d) has another version than the agent and could not be replaced: see %s",
			status.PID, filepath.Join(sv.cfg.RunDir, guardianLog)))
	}
	sv.lastHandover = time.Now()
	if err := sv.start("--replace"); err != nil {
		sv.cfg.Log.Error(err, "Failed to start a new guardian; the old one keeps running")
	}
}

// own is the guardian's control group: whoever kills the agent's does not kill the guardian with it.
func (sv *Supervisor) own() *cgroup.Cgroup {
	return cgroup.At(filepath.Join(sv.cfg.CgroupRoot, "guardian"))
}

// rest waits until the next look is due, or the guardian that is known has ended.
func (sv *Supervisor) rest(ctx context.Context, pid int) {
	if pid > 0 {
		if held, err := pidfd.Open(pid); err == nil {
			defer held.Close()
			short, cancel := context.WithTimeout(ctx, tick.Until(guardianPoll))
			defer cancel()
			_ = held.Wait(short) // whether it has ended or the time is over: it is looked at again, and its lock is free when it has
			return
		}
	}
	_ = tick.Sleep(ctx, guardianCheck)
}

// configure tells the guardian which watchdog device the cluster names.
func (sv *Supervisor) configure() {
	var config runstate.GuardConfig
	if s := sv.cfg.Settings(); s != nil {
		config.WatchdogDevice = s.WatchdogDevice
	}
	if sv.written && config == sv.config {
		return
	}
	if err := runstate.WriteGuardConfig(sv.cfg.RunDir, config); err != nil {
		sv.cfg.Log.Error(err, "Failed to configure the guardian's watchdog device")
		return
	}
	sv.config, sv.written = config, true
}

// note tells what guards this host. A device that is not the cluster's does not count.
func (sv *Supervisor) note(status runstate.GuardStatus, running bool) {
	armed := running && status.Watchdog != "" && status.Watchdog == sv.config.WatchdogDevice
	if running {
		sv.watchdogTimeout = status.Timeout
	}
	sv.cfg.Guards.Update(func(a *v1alpha1.AgentGuards) {
		a.Guardian, a.Watchdog, a.WatchdogTimeout = running, armed, nil
		if armed {
			a.WatchdogTimeout = &metav1.Duration{Duration: status.Timeout}
		}
	})
	problem := ""
	if running && status.Problem != "" && sv.config.WatchdogDevice != "" {
		problem = "no watchdog resets this host if its kernel hangs: " + status.Problem
	}
	sv.cfg.Problems.SetOne(v1alpha1.ProblemNoWatchdog, sv.config.WatchdogDevice, problem)
}

func (sv *Supervisor) start(flags ...string) error {
	output, err := sv.openLog()
	if err != nil {
		return err
	}
	defer output.Close()
	// Its life is not bound to the agent's: no context.
	cmd := exec.CommandContext(context.Background(), "/proc/self/exe", "guardian", "--run-dir", sv.cfg.RunDir, "--cgroup-root", sv.cfg.CgroupRoot,
		"--sysrq-trigger", sv.cfg.SysRqTrigger, "--containerd-socket", sv.cfg.ContainerdSocket)
	cmd.Args = append(cmd.Args, flags...)
	cmd.Args[0] = "quorate-agent" // as it is called; the file may have no name on this host (package onhost)
	cmd.Stdout, cmd.Stderr = output, output
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	own := sv.own()
	if err := own.Create(); err != nil {
		sv.cfg.Log.V(1).Info("The guardian shares the agent's control group", "reason", err.Error())
	} else if dir, err := own.Open(); err == nil {
		defer dir.Close()
		cmd.SysProcAttr.UseCgroupFD, cmd.SysProcAttr.CgroupFD = true, int(dir.Fd())
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("starting the guardian: %w", err)
	}
	if err := niceness.Session(strconv.Itoa(cmd.Process.Pid)); err != nil {
		sv.cfg.Log.V(1).Info("Failed to raise the guardian's priority", "reason", err.Error())
	}
	sv.cfg.Log.Info("Guardian started", "pid", cmd.Process.Pid)
	sv.children.Add(1)
	go func() {
		defer sv.children.Add(-1)
		if err := cmd.Wait(); err != nil {
			sv.cfg.Log.Info("The guardian exited", "reason", err.Error())
		}
	}()
	return nil
}

func (sv *Supervisor) openLog() (*os.File, error) {
	path := filepath.Join(sv.cfg.RunDir, guardianLog)
	flags := os.O_WRONLY | os.O_CREATE | os.O_APPEND
	if info, err := os.Stat(path); err == nil && info.Size() > maxGuardianLog {
		flags |= os.O_TRUNC
	}
	f, err := os.OpenFile(path, flags, 0o600)
	if err != nil {
		return nil, fmt.Errorf("opening the guardian's log: %w", err)
	}
	return f, nil
}
