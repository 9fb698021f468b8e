//go:build linux

package resourcetype

import (
	"cmp"
	"context"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/proc"
)

// Stoppable is a process, or a set of processes, that can be asked to exit.
type Stoppable interface {
	Signal(unix.Signal) error
	Wait(context.Context) error
}

// GracefulStop asks a resource's processes to exit, once, and waits for them across restarts of the agent.
type GracefulStop struct {
	// Stop is the spec's, and may be nil. Signal is used if it names none.
	Stop   *v1alpha1.Stop
	Signal unix.Signal
	// SignalledAt is the time since boot at which the previous agent sent the signal, or 0. Record saves it for the next agent.
	SignalledAt time.Duration
	Record      func(signalledAt time.Duration) error
}

// Await returns nil when the processes have exited or their time is up; the caller then kills what is left. It returns an error
// if the agent is exiting, and the caller must then kill nothing.
func (s GracefulStop) Await(ctx context.Context, inst *Instance, target Stoppable) error {
	stop := *cmp.Or(s.Stop, &v1alpha1.Stop{})
	signalled := inst.Resumed && s.SignalledAt != 0
	graceful, cancel, signal := inst.Grace(ctx, &stop, s.Signal)
	defer cancel()
	if deadline, _ := graceful.Deadline(); signalled {
		graceful, cancel = context.WithDeadline(graceful, deadline.Add(s.SignalledAt-sinceBoot()))
		defer cancel()
	}
	inst.Report("waiting for it to exit after %s", signalName(signal))
	// Many programs take a second signal as the order to exit without saving.
	if !signalled {
		if err := target.Signal(signal); err != nil {
			return nil // the processes are gone, or only the kill can end them
		}
		_ = s.Record(sinceBoot()) // without the record, the next agent repeats the signal
	}
	_ = target.Wait(graceful) // what has not exited is killed
	if proc.Detached(ctx) {
		return context.Cause(ctx)
	}
	return nil
}

// signalName also names real-time signals.
func signalName(signal unix.Signal) string { return cmp.Or(unix.SignalName(signal), signal.String()) }

func sinceBoot() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &now) // every supported kernel has this clock
	return time.Duration(now.Nano())
}
