package blackout

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

const (
	// settlePoll is the interval between steps until all groups are frozen or stopped, frozenPoll the one after that.
	settlePoll = 5 * time.Millisecond
	frozenPoll = 100 * time.Millisecond
)

// Membership is the membership loop.
type Membership interface {
	Snapshot() *state.Snapshot
	// Abandon ends the blackout that would last until the given time, and with it the generation.
	Abandon(ctx context.Context, until time.Duration) error
}

// Lease is the guardian's view of the node. See member.Lease.
type Lease interface {
	// Postpone moves the stop to the end of the blackout that lasts until the given time, unless that blackout is over.
	Postpone(until time.Duration)
}

// Monitor runs the groups. See monitor.Monitor.
type Monitor interface {
	Freeze(stopAt, selfFence time.Duration)
	FreezeState() monitor.FreezeState
	Thaw()
}

// Outcome describes a blackout that has ended.
type Outcome struct {
	// Resumed says that quorum returned in the same generation.
	Resumed bool
	// Frozen is how many groups were frozen, and Lasted for how long.
	Frozen int
	Lasted time.Duration
}

// Config holds every input of a Freezer.
type Config struct {
	Log logr.Logger
	// Now returns the time since boot.
	Now        func() time.Duration
	Membership Membership
	Lease      Lease
	Monitor    Monitor
	// HasBegun reports whether the monitor knows all resources of the generation.
	HasBegun func(model.Generation) bool
	// OnEnd is called when a blackout ends in which groups had to be frozen or stopped. It must not block.
	OnEnd  func(Outcome)
	OnWait state.WaitFunc
}

// Freezer freezes or stops all groups when a blackout begins, and resumes them when it ends with quorum. If the generation ends
// instead, the group reconciler kills them.
type Freezer struct {
	cfg  Config
	wake chan struct{}
	// frozen is the result of Frozen.
	frozen atomic.Int64

	// current is the blackout for which the monitor was told to freeze; zero if there is none.
	current episode
	// thawDue says that Monitor.Freeze has not been followed by Monitor.Thaw.
	thawDue bool
}

type episode struct {
	generation model.Generation
	// until identifies the blackout.
	stopAt, until time.Duration
	settled       bool
	frozen        int
}

// NewFreezer returns a freezer. It calls nothing in cfg.
func NewFreezer(cfg Config) *Freezer { return &Freezer{cfg: cfg, wake: make(chan struct{}, 1)} }

// Inputs returns the changes that the freezer depends on.
func (f *Freezer) Inputs() clusterstate.Subscription {
	return clusterstate.Subscription{Membership: f.WakeUp}
}

// WakeUp requests a step after a change of membership. It never blocks.
func (f *Freezer) WakeUp() {
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

// Frozen returns how many groups wait for quorum frozen. Any goroutine may call it.
func (f *Freezer) Frozen() int { return int(f.frozen.Load()) }

// Run makes steps until ctx ends.
func (f *Freezer) Run(ctx context.Context) {
	for {
		var due <-chan time.Time
		if wait := f.Step(ctx); wait > 0 {
			due = time.After(wait)
		}
		select {
		case <-ctx.Done():
			return
		case <-f.wake:
		case <-due:
		}
	}
}

// Step returns the time until the next step is due, or 0 if only a change of membership needs one. Run calls it; a simulation calls
// it instead of Run.
func (f *Freezer) Step(ctx context.Context) time.Duration {
	s, now := f.cfg.Membership.Snapshot(), f.cfg.Now()
	if f.current.until != 0 && f.current.until != s.BlackoutUntil {
		f.cfg.OnEnd(Outcome{Resumed: s.Self.Generation == f.current.generation, Frozen: f.current.frozen, Lasted: now - f.current.stopAt})
		f.current = episode{}
		f.frozen.Store(0)
	}
	switch {
	case s.Blackout && now < s.StopAt:
		return s.StopAt - now
	case s.Blackout:
		return f.hold(ctx, s, now)
	case s.Keeping && f.thawDue:
		f.thawDue = false
		f.cfg.Monitor.Thaw()
	}
	// Groups thaw only while the node acts, and a node whose state disk fails may never enter the next view (R17).
	stranded := s.Keeping && !s.Acting && f.cfg.Monitor.FreezeState().Frozen > 0
	f.cfg.OnWait.Report("frozen groups", membership.Wait{Stranded: stranded, ServesNothing: stranded})
	if stranded {
		return frozenPoll
	}
	return 0
}

// hold postpones the stop once all groups are frozen or stopped, and ends the blackout if they are not in time (O22).
func (f *Freezer) hold(ctx context.Context, s *state.Snapshot, now time.Duration) time.Duration {
	e := &f.current
	if e.until == 0 && f.cfg.HasBegun(s.Self.Generation) {
		*e, f.thawDue = episode{generation: s.Self.Generation, stopAt: s.StopAt, until: s.BlackoutUntil}, true
		f.cfg.Monitor.Freeze(s.StopAt, s.Settings.SelfFence)
	}
	groups := f.cfg.Monitor.FreezeState()
	f.frozen.Store(int64(groups.Frozen))
	switch {
	case groups.TakenOver:
		f.abandon(ctx, s, "another node has taken over a disk")
	case e.settled:
	case e.until != 0 && groups.Settled:
		e.settled, e.frozen = true, groups.Frozen
		f.cfg.Lease.Postpone(e.until)
		f.cfg.Log.Info("All groups are frozen or stopped; waiting for quorum", "frozen", e.frozen, "timeout", (e.until - now).String())
	case now >= lifecycle.SettledBy(s.StopAt, s.Settings.SelfFence):
		f.abandon(ctx, s, "a group was neither frozen nor stopped in time")
	default:
		return settlePoll
	}
	return frozenPoll
}

func (f *Freezer) abandon(ctx context.Context, s *state.Snapshot, reason string) {
	f.cfg.Log.Info("No longer waiting for quorum", "reason", reason)
	if err := f.cfg.Membership.Abandon(ctx, s.BlackoutUntil); err != nil {
		f.cfg.Log.Error(err, "Failed to end the wait for quorum; retrying")
	}
}
