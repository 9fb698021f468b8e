package groups

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/poll"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// idleInterval is the longest time between two passes.
const idleInterval = 10 * time.Second

// Reconciler owns the groups of this node. Run and RunSelfFence each need one goroutine. Invalidate, Fence and Reset are for the
// Enroller, during Sync. Any goroutine may call the other methods.
type Reconciler struct {
	cfg Config
	// wake wakes Run, lost wakes RunSelfFence.
	wake, lost chan struct{}
	// generation is the one in which the monitor may start things; 0 for none.
	generation atomic.Uint64
	// complete is loop.begun, for other goroutines.
	complete atomic.Uint64
	// fencing is held while everything is being stopped.
	fencing sync.Locker

	// handingOver says that loop.handOvers is not empty, for other goroutines.
	handingOver atomic.Bool
	inbox       inbox

	shared sharedState
	loop   loopState
}

// sharedState is what several goroutines use, under mu.
type sharedState struct {
	mu sync.Mutex
	// dirty are the groups for the next pass; all stands for every group.
	dirty map[kube.Key]bool
	all   bool
	known map[string]state.Applied // by group UID
	specs map[specKey]int64        // generations of Nodes and Clusters
}

// loopState belongs to the goroutine of Run.
type loopState struct {
	// begun is the last generation that has begun, readied the last in which the node was made ready for views.
	begun, readied model.Generation
	// leftover is true while a resource of an older generation remains: no generation begins, and the guardian keeps watching.
	leftover bool
	// running has the epochs of the monitor's groups in this pass, by group UID.
	running map[string]model.Epoch
	since   firstView
	// waiting are the groups whose assignments wait for a later view.
	waiting map[kube.Key]bool
	// deferred are the UIDs of the groups whose starts wait for a deleted group of the same name.
	deferred map[kube.Key]string
	// handOvers are those in which this node takes part.
	handOvers map[kube.Key]*openHandOver
	// migratedAt is when this node last worked on a live migration as its source; 0 for never.
	migratedAt time.Duration
	// view is the last one reported to the monitor.
	view model.ViewID
	// fencingView is the one for which this pass has called reportFencingFirst.
	fencingView model.ViewID
	postponed   postponed
	// again is the delay until the next pass; 0 if none was requested.
	again time.Duration
	// blocked are the groups that wait for their dependents to stop, during a shutdown.
	blocked map[model.GroupKey]bool
}

// New returns a reconciler. It calls nothing in cfg.
func New(cfg Config) *Reconciler {
	return &Reconciler{
		cfg: cfg, fencing: cmp.Or[sync.Locker](cfg.FenceLock, &sync.Mutex{}), wake: make(chan struct{}, 1), lost: make(chan struct{}, 1),
		shared: sharedState{dirty: map[kube.Key]bool{}, known: map[string]state.Applied{}, specs: map[specKey]int64{}},
		loop:   loopState{waiting: map[kube.Key]bool{}, deferred: map[kube.Key]string{}, handOvers: map[kube.Key]*openHandOver{}},
	}
}

// WakeUp requests a pass and a check for lost quorum. It never blocks.
func (rec *Reconciler) WakeUp() {
	for _, c := range []chan struct{}{rec.lost, rec.wake} {
		select {
		case c <- struct{}{}:
		default:
		}
	}
}

// Woken consumes the wake-ups of Run and of RunSelfFence. A simulation polls it instead of running those loops.
func (rec *Reconciler) Woken() (pass, selfFence bool) {
	return poll.Consume(rec.wake), poll.Consume(rec.lost)
}

// requeueAfter requests another pass after d at the latest.
func (rec *Reconciler) requeueAfter(d time.Duration) {
	if rec.loop.again == 0 || d < rec.loop.again {
		rec.loop.again = d
	}
}

// Run makes a pass whenever something has changed or a retry is due, until ctx ends.
func (rec *Reconciler) Run(ctx context.Context) {
	for due := rec.cfg.Clock.After(0); ; {
		select {
		case <-ctx.Done():
			return
		case <-rec.wake:
		case <-due:
		}
		began := rec.cfg.Clock.Now()
		again := rec.Step(ctx)
		rec.pauseAfter(ctx, rec.cfg.Clock.Now()-began)
		due = rec.cfg.Clock.After(again)
	}
}

// Step makes one pass and returns the time until the next is due. Run calls it; a simulation calls it instead of Run.
func (rec *Reconciler) Step(ctx context.Context) time.Duration {
	rec.loop.again = 0
	rec.loop.fencingView = model.ViewID{}
	rec.pass(ctx)
	return cmp.Or(rec.loop.again, idleInterval)
}

func (rec *Reconciler) pass(ctx context.Context) {
	switch s := rec.cfg.Membership.Snapshot(); {
	case s.Self.Generation != 0 && s.Self.Generation != rec.loop.begun:
		rec.beginGeneration(ctx, s)
	case s.Self.Generation != 0 && rec.loop.readied != rec.loop.begun:
		rec.makeReady(ctx, rec.loop.begun, rec.cfg.Monitor.Active())
	}
	rec.loop.since.note(rec.cfg.Membership.Snapshot())
	w := rec.cfg.Objects()
	rec.evacuate(w)
	rec.reconcileGroups(ctx, w != nil && rec.enrol(ctx, w))
	rec.scheduleHandOvers()
	rec.reportView(ctx)
	// The monitor knows neither leftovers nor, before the first generation, what an earlier agent left running (O11).
	if !rec.loop.leftover && rec.complete.Load() != 0 {
		rec.cfg.Lease.SetActive(rec.active())
	}
	rec.cfg.Observer.Reconciled()
}

// reconcileGroups looks at every group that may have changed, as long as it is known whom to obey: the API server, which may not be used now, or a journal.
func (rec *Reconciler) reconcileGroups(ctx context.Context, usable bool) {
	all, dirty := rec.takeDirty()
	rec.resumeDeferred(dirty)
	rec.resumeHandOvers(dirty)
	// What the API shows is asked for only now: after it was out of reach it may come from another cache since this pass began, which has touched
	// all groups, and the one before shows none of what happened meanwhile.
	var api *apicache.Reader
	if usable {
		api = rec.cfg.Objects()
	}
	w, release := rec.cfg.Assignments.Hold(rec.cfg.Membership.Snapshot(), api)
	release()
	if w == nil {
		rec.requeue(all, dirty)
		return // new orders bring another pass
	}
	if all {
		groups, err := w.Groups(rec.cfg.Cluster)
		if err != nil {
			rec.retry(err, nil)
			return
		}
		for _, g := range groups {
			dirty[kube.KeyOf(g)] = true
		}
		for _, r := range rec.cfg.Monitor.Reports() {
			dirty[kube.Key{Namespace: r.Group.Namespace, Name: r.Group.Name}] = true
		}
	}
	rec.loop.running = map[string]model.Epoch{}
	for key := range dirty { // no others: a thousand groups that come one by one would be gone through a thousand times
		for _, r := range rec.cfg.Monitor.Named(key.Namespace, key.Name) {
			rec.loop.running[r.Group.UID] = r.Running
		}
	}
	if wait := rec.cfg.Observer.Reconciling(len(dirty)); wait > 0 {
		rec.requeueAfter(wait)
	}
	for _, key := range slices.SortedFunc(maps.Keys(dirty), compareKeys) {
		if err := rec.reconcileHeld(ctx, api, key); err != nil {
			rec.retry(err, &key)
		}
	}
}

func compareKeys(a, b kube.Key) int {
	return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
}

// reconcileHeld does what the group's assignment asks, by whoever is to be obeyed now: no new orders come in between.
func (rec *Reconciler) reconcileHeld(ctx context.Context, api *apicache.Reader, key kube.Key) error {
	rec.reportFencingFirst(ctx, rec.cfg.Membership.Snapshot())
	w, release := rec.cfg.Assignments.Hold(rec.cfg.Membership.Snapshot(), api)
	defer release()
	if w == nil {
		rec.requeue(false, map[kube.Key]bool{key: true})
		return nil
	}
	return rec.reconcileGroup(ctx, w, key)
}
