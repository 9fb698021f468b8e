//go:build linux

package resourcetype

import (
	"cmp"
	"context"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
)

const (
	// progressInterval is how often a wait is reported, unless the pending timeout asks for more.
	progressInterval = 5 * time.Second
	// defaultStopTimeout is how long a process may take to end before it is killed.
	defaultStopTimeout = 10 * time.Second
)

// GoesOn reports progress until ctx ends, which must have a deadline: for a wait that is known to be allowed longer than the pending
// timeout (A07).
func (i *Instance) GoesOn(ctx context.Context, format string, args ...any) {
	tick := time.NewTicker(min(progressInterval, cmp.Or(i.PendingTimeout/3, progressInterval)))
	go func() {
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				i.Report(format, args...)
			case <-ctx.Done():
				return
			}
		}
	}()
}

// Grace is the time in which a process may end by itself, and the signal that asks it to: usual, unless the spec's stop, which may be nil,
// names another. A timeout that it names is not cut short by the pending timeout.
func (i *Instance) Grace(ctx context.Context, stop *v1alpha1.Stop, usual unix.Signal) (context.Context, context.CancelFunc, unix.Signal) {
	stop = cmp.Or(stop, &v1alpha1.Stop{})
	signal := cmp.Or(unix.SignalNum(stop.Signal), usual)
	if stop.Timeout == nil {
		ctx, cancel := context.WithTimeout(ctx, defaultStopTimeout)
		return ctx, cancel, signal
	}
	ctx, cancel := context.WithTimeout(ctx, stop.Timeout.Duration)
	i.GoesOn(ctx, "waiting up to %s for it to exit after %s", stop.Timeout.Duration, signalName(signal))
	return ctx, cancel, signal
}
