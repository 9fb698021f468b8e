package load

import (
	"context"
	"maps"
	"time"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

// maxReconnects is how often a watch may fail in a row while the API server answers. One that has just restarted serves
// Leases before it serves custom resources.
const maxReconnects = 30

// Watch combines a watch of the objects with polls of the Leases. The watch runs in a goroutine because it blocks
// while the API server is down, which the polls must be free to report.
type Watch struct {
	*Source
	// Clusters are the objects that were read last.
	Clusters []*snapshot.Objects
	// FindOrphans makes the watch update Orphans, which is as in Lister.
	FindOrphans bool
	Orphans     []overview.Finding

	updates chan watchUpdate
	// Stop ends the watch that Start began.
	Stop context.CancelFunc
	// brokenSince is when the watch was last known to work. It is zero while the watch works.
	brokenSince time.Time
	reconnects  int
}

type watchUpdate struct {
	clusters []*snapshot.Objects
	orphans  []overview.Finding
	err      error
}

// Start begins a new watch, which ends after its first error.
func (w *Watch) Start(ctx context.Context) {
	updates := make(chan watchUpdate)
	ctx, w.Stop = context.WithCancel(ctx)
	w.updates = updates
	send := func(u watchUpdate) {
		select {
		case updates <- u:
		case <-ctx.Done():
		}
	}
	go func() { send(watchUpdate{err: w.watch(ctx, send)}) }()
}

func (w *Watch) watch(ctx context.Context, send func(watchUpdate)) error {
	mirror := NewMirror(w.Namespace, false)
	return mirror.Follow(ctx, w.Env, func() (err error) {
		var u watchUpdate
		if u.clusters, err = mirror.Clusters(w.Cluster); err != nil {
			return err
		}
		if w.FindOrphans {
			u.orphans = mirror.Inventory().Orphans()
		}
		send(u)
		return nil
	})
}

// Wait blocks until there is a reason to redraw.
func (w *Watch) Wait(ctx context.Context) error {
	if w.Outage() != nil {
		return cli.ErrAPIDown
	}
	began, silent := time.Now(), w.Fresh.silentSources()
	for {
		var u watchUpdate
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Second):
		case u = <-w.updates:
		}
		if u.clusters != nil {
			w.Clusters, w.Orphans, w.brokenSince, w.reconnects = u.clusters, u.orphans, time.Time{}, 0
		}
		if err := w.poll(ctx, u.err); err != nil {
			return err
		}
		if u.clusters != nil || time.Since(began) >= refreshInterval || !maps.EqualFunc(silent, w.Fresh.silentSources(), time.Time.Equal) {
			return nil
		}
	}
}

// poll reads the Leases, and replaces the watch after an outage: old informers back off and serve outdated objects
// meanwhile. It returns the error of the watch unless an outage explains that.
func (w *Watch) poll(ctx context.Context, watchErr error) error {
	f := w.Fresh
	failures, answered := f.failures, f.answered
	f.Track(ctx, w.Clusters)
	f.refresh(ctx)
	outage := f.failures != failures
	if outage && w.brokenSince.IsZero() {
		w.brokenSince = answered
	}
	if w.brokenSince.IsZero() || w.reconnects >= maxReconnects && watchErr != nil {
		return watchErr
	}
	if outage || watchErr != nil {
		w.Stop()
		w.updates = nil
	} else if w.updates == nil {
		w.reconnects++
		w.Start(ctx)
	}
	f.unreachable = f.unreachable || time.Since(w.brokenSince) >= SilenceTimeout
	return nil
}

const (
	// debounce batches changes: a failover causes a few hundred of them.
	debounce = 200 * time.Millisecond
	// refreshInterval is how often a terminal is redrawn without a change, to update the ages.
	refreshInterval = 10 * time.Second
)
