package groups

import (
	"context"
	"time"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
)

// RunSelfFence stops all groups as soon as quorum is lost, even while a pass waits for the API server or a disk. The next
// pass finds everything stopped and begins the new generation. It returns when ctx ends.
func (rec *Reconciler) RunSelfFence(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-rec.lost:
		}
		rec.StepSelfFence(ctx)
	}
}

// StepSelfFence stops all groups if quorum was lost. RunSelfFence calls it; a simulation calls it instead of RunSelfFence.
func (rec *Reconciler) StepSelfFence(ctx context.Context) {
	if !rec.overdue() {
		return
	}
	rec.fencing.Lock()
	defer rec.fencing.Unlock()
	if rec.overdue() { // the pass may have been quicker
		rec.stopAll(ctx, rec.cfg.Membership.Snapshot().Settings.SelfFence)
	}
}

// overdue says that what the monitor may start things in is a life that is over.
func (rec *Reconciler) overdue() bool {
	running, s := model.Generation(rec.generation.Load()), rec.cfg.Membership.Snapshot()
	return running != 0 && s.Self.Generation > running && s.Settings != nil
}

// fence is stopAll for the reconciler's loop.
func (rec *Reconciler) fence(ctx context.Context, selfFence time.Duration) []monitor.Leftover {
	rec.fencing.Lock()
	defer rec.fencing.Unlock()
	return rec.stopAll(ctx, selfFence)
}

// stopAll stops everything within the self-fence deadline, which counts from when the stop begins. What is left then has the host
// reset.
func (rec *Reconciler) stopAll(ctx context.Context, selfFence time.Duration) []monitor.Leftover {
	rec.generation.Store(0)
	started := rec.cfg.Clock.Now()
	// An agent that is itself late, because its host was frozen, still gives each kill a moment.
	deadline := max(rec.cfg.Lease.StopBegins()+selfFence, started+selfFence/4)
	rec.shared.mu.Lock()
	clear(rec.shared.known)
	rec.shared.mu.Unlock()
	rec.cfg.Monitor.ViewLost()
	if !enforced(ruleStop) {
		return nil
	}
	left := rec.cfg.Monitor.StopAll(ctx, deadline)
	if len(left) > 0 && ctx.Err() == nil && rec.cfg.Clock.Now() >= deadline {
		rec.cfg.ResetHost(left)
	}
	if len(left) == 0 {
		rec.cfg.Log.Info("Stopped all resources", "took", (rec.cfg.Clock.Now() - started).String(), "beforeDeadline", (deadline - rec.cfg.Clock.Now()).String())
	}
	return left
}
