package monitor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/runstate"
)

const (
	// MigrationPauseLimit is how long a sent resource stays paused without the withdrawal. It then resumes (O71).
	MigrationPauseLimit = 10 * time.Second
	// resumeRetry is the interval between attempts to resume a resource, and resumeTimeout the limit of each.
	resumeRetry   = 200 * time.Millisecond
	resumeTimeout = 10 * time.Second
	// progressInterval limits the reports of a migration's progress, each of which is an API write.
	progressInterval = time.Second
)

// outgoing is the migration of a resource from this host. The group's lock guards it. Its methods accept nil.
type outgoing struct {
	Migration
	uid string
	// stopSend ends the copy or the pause, after which the resource is resumed. stop ends the attempts to resume it,
	// too.
	stopSend, stop context.CancelFunc
	// done is closed when no call of the type is under way or will be made.
	done       chan struct{}
	reportedAt time.Duration
}

func (o *outgoing) holdsPaused(id runstate.ImageID) bool {
	return o != nil && o.Image == id && o.Phase == MigrationSent
}

// abort lets the resource run again. The phase changes first, so the image can no longer be released (O70).
func (o *outgoing) abort(why error) {
	if o != nil && (o.Phase == MigrationSending || o.Phase == MigrationSent) {
		o.Phase = MigrationAborted
		o.Failure = why.Error()
		o.stopSend()
	}
}

// committed reports whether the group was withdrawn while its resource was paused and sent. The group is locked.
func (g *group) committed() bool { return !g.desired.Run && !g.desired.Image.IsZero() }

// Send begins to copy an online resource to the successor of a hand-over. The group's reports show the outcome.
func (m *Monitor) Send(groupUID string, id runstate.ImageID, timeout time.Duration) {
	m.withGroup(groupUID, func(g *group) {
		r := g.resources[id.Resource]
		if r == nil || !g.desired.Run || r.record.Machine.Phase != lifecycle.PhaseOnline {
			g.refuseMigration(id, "the resource is not online")
			return
		}
		migrator, err := m.migratorOf(&r.record)
		if err != nil {
			g.refuseMigration(id, err.Error())
			return
		}
		if g.machine.Busy(id.Resource) {
			return // it is being adopted; the caller tries again
		}
		record := r.record
		inst := g.instance(r, 0)
		inst.Log.Info("Starting a live migration", "node", id.To.ID, "timeout", timeout.String())
		g.beginOutgoing(r, Migration{Image: id, Phase: MigrationSending}, func(ctx context.Context, o *outgoing) {
			g.holdPause(ctx, o, g.send(ctx, o, migrator, inst, &record, id))
		})
		g.limitCopy(g.outgoing, timeout)
	})
}

// limitCopy aborts a migration that has not converged by its deadline.
func (g *group) limitCopy(o *outgoing, timeout time.Duration) {
	time.AfterFunc(timeout, func() {
		g.change(func() {
			if o.Phase == MigrationSending {
				const advice = "raise the migration's timeout, or try with less load"
				o.abort(fmt.Errorf("the memory was not copied within %s; %s", timeout, advice))
			}
		})
	})
}

// AbortMigration ends a migration on its source, or records why it could not begin. It has no effect after the
// withdrawal.
func (m *Monitor) AbortMigration(groupUID string, id runstate.ImageID, why string) {
	m.withGroup(groupUID, func(g *group) {
		switch {
		case g.committed():
		case g.outgoing != nil && g.outgoing.Image == id:
			g.outgoing.abort(errors.New(why))
		default:
			g.refuseMigration(id, why)
		}
	})
}

// withGroup changes a group under its lock, and publishes the result.
func (m *Monitor) withGroup(uid string, change func(*group)) {
	if g := m.find(uid); g != nil {
		g.change(func() { change(g) })
	}
}

func (g *group) change(change func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.closed {
		change()
		g.publish()
	}
}

// refuseMigration records a migration that has failed before it began. The group is locked.
func (g *group) refuseMigration(id runstate.ImageID, why string) {
	if g.outgoing == nil {
		done := make(chan struct{})
		close(done)
		g.outgoing = &outgoing{stopSend: func() {}, stop: func() {}, done: done}
	}
	g.outgoing.abort(errors.New(why))
	g.outgoing.Migration = Migration{Image: id, Phase: MigrationAborted, Failure: why}
}

// beginOutgoing runs work after the previous migration has ended, and then resumes the resource. The group is locked.
func (g *group) beginOutgoing(r *resource, state Migration, work func(context.Context, *outgoing)) {
	previous := g.outgoing
	previous.abort(errors.New("another migration has begun"))
	ctx, stop := context.WithCancel(g.monitor.ctx)
	sending, stopSend := context.WithCancel(ctx)
	o := &outgoing{
		Migration: state, uid: r.record.Resource.UID, stopSend: stopSend, stop: stop, done: make(chan struct{}),
	}
	g.outgoing = o
	g.monitor.work.Go(func() {
		defer close(o.done)
		defer stop()
		if previous != nil {
			defer context.AfterFunc(ctx, previous.stop)()
			<-previous.done
		}
		work(sending, o)
		g.resumeSent(ctx, r)
	})
}

func (g *group) send(
	ctx context.Context, o *outgoing, t resourcetype.Migrator, inst *resourcetype.Instance, record *runstate.Resource,
	id runstate.ImageID,
) error {
	name, err := streamName(record, id)
	if err != nil || ctx.Err() != nil {
		return errors.Join(err, ctx.Err())
	}
	dial := func(ctx context.Context) (resourcetype.Stream, error) {
		return g.monitor.opts.Streams.Dial(ctx, id.To.ID, name)
	}
	return withStreams(ctx, dial, func(ctx context.Context, dial resourcetype.OpenStream) error {
		return t.Send(ctx, inst, dial, func(total, remaining int64) { g.noteProgress(o, total, remaining) })
	})
}

func (g *group) noteProgress(o *outgoing, total, remaining int64) {
	g.change(func() {
		now := g.monitor.opts.Now()
		if o.Phase == MigrationSending && (o.Total == 0 || now-o.reportedAt >= progressInterval) {
			o.reportedAt = now
			o.Total = total
			o.Remaining = remaining
		}
	})
}

// holdPause records the end of the copy, and returns when the resource is to be resumed or is being stopped.
func (g *group) holdPause(ctx context.Context, o *outgoing, sendErr error) {
	g.change(func() {
		switch {
		case sendErr != nil:
			o.abort(sendErr)
		case o.Phase == MigrationSending:
			o.Phase = MigrationSent
			o.Remaining = 0
		}
	})
	limit := time.AfterFunc(MigrationPauseLimit, func() {
		g.change(func() {
			if !g.committed() {
				o.abort(fmt.Errorf("the target did not confirm the memory image within %s", MigrationPauseLimit))
			}
		})
	})
	defer limit.Stop()
	<-ctx.Done()
}

// resumeSent lets the resource run again, and tries until ctx ends.
func (g *group) resumeSent(ctx context.Context, r *resource) {
	for logged := false; ctx.Err() == nil; logged = true {
		g.mu.Lock()
		inst := g.instance(r, 0)
		migrator, err := g.monitor.migratorOf(&r.record)
		g.mu.Unlock()
		if err != nil || awaitLease(ctx, inst) != nil {
			return
		}
		attempt, cancel := context.WithTimeout(ctx, resumeTimeout)
		err = recovered(func() error { return migrator.Resume(attempt, inst) })
		cancel()
		if err == nil {
			return
		}
		if !logged {
			inst.Log.Error(err, "Failed to resume a resource that a live migration may have paused; retrying")
		}
		_ = tick.Sleep(ctx, resumeRetry) // the loop checks ctx
	}
}

// adoptOutgoing deals with a migration that the previous agent may have left. The resource resumes, unless it was
// withdrawn while paused. The group is locked.
func (g *group) adoptOutgoing(uid string) {
	r := g.resources[uid]
	if r == nil {
		return
	}
	if _, err := g.monitor.migratorOf(&r.record); err != nil {
		return
	}
	if g.committed() && g.desired.Image.Resource == uid {
		sent := Migration{Image: g.desired.Image, Phase: MigrationSent}
		g.beginOutgoing(r, sent, func(ctx context.Context, _ *outgoing) { <-ctx.Done() })
		return
	}
	var failed Migration
	if g.outgoing != nil {
		failed = g.outgoing.Migration
	}
	g.beginOutgoing(r, failed, func(context.Context, *outgoing) {})
}

// followsMigration reports whether an op starts a received image, or stops a resource that was sent. The group is
// locked.
func (g *group) followsMigration(a lifecycle.Action, r *resource) bool {
	if a.Op == lifecycle.OpOffline {
		return g.committed() && g.desired.Image.Resource == a.UID
	}
	return a.Op == lifecycle.OpOnline && r.record.Migrated
}

// yieldOutgoing ends the migration of a resource for which an op begins. The op first calls the result. The group is
// locked.
func (g *group) yieldOutgoing(a lifecycle.Action, inst *resourcetype.Instance) (wait func(context.Context)) {
	wait = func(context.Context) {}
	if inst == nil {
		return wait
	}
	o := g.outgoing
	if o == nil || o.uid != a.UID || a.Op == lifecycle.OpAdopt {
		return wait
	}
	if a.Op == lifecycle.OpTerminate || inst.Migrated {
		o.stop() // before the abort, so that nothing resumes the resource
		o.abort(errors.New("the resource has stopped"))
		return wait
	}
	// A graceful stop needs a running resource, and a start must not meet a late Resume.
	o.abort(errors.New("the resource is being stopped"))
	return func(ctx context.Context) {
		defer o.stop()
		select {
		case <-o.done:
		case <-ctx.Done():
		case <-time.After(resumeTimeout):
		}
	}
}
