package monitor

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/appsocket"
	"github.com/quorate/quorate/internal/sharedwriters"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// quietSurveys is how many surveys in a row may fail before the disk's status says so. One fails whenever a member is lost.
const quietSurveys = 2

// sharer returns the type of a disk with shared writers and the key of its latest start, or nil.
func (m *Monitor) sharer(inst *resourcetype.Instance) (resourcetype.Sharer, reservation.Key) {
	t, _ := m.opts.Types.Get(inst.Type) // an unknown type is nil
	if sharer, ok := t.(resourcetype.Sharer); ok {
		if key, shared := sharer.Writer(inst); shared {
			return sharer, key
		}
	}
	return nil, 0
}

// writer returns this node's writer on a started disk with shared writers, and otherwise nil. The group is locked.
func (g *group) writer(r *resource) *sharedwriters.Member {
	sharer, key := g.monitor.sharer(instanceOf(&r.record))
	if key == 0 || !r.record.Live() || g.monitor.opts.Peers == nil {
		return nil
	}
	if r.writer == nil || r.writer.Key != key {
		inst := g.instance(r, 0)
		r.writer = &sharedwriters.Member{
			Key: key, Cluster: g.monitor.opts.Peers, MayAct: inst.MayStart,
			WithDevice: func(f func(reservation.Device) error) error { return sharer.WithDevice(inst, f) },
			Unfinished: g.monitor.preempts,
			Preempted:  func(k reservation.Key) { inst.Log.Info("Preempted a writer", "writer", k.String(), "nodeID", k.Node()) },
		}
	}
	return r.writer
}

// AnswerFor tells another node whether this one still uses a key (O51). Call it only after Adopt.
func (m *Monitor) AnswerFor(key reservation.Key) sharedwriters.Answer {
	for _, g := range m.all() {
		if w := g.writerWith(key); w != nil {
			return w.Answer()
		}
	}
	return sharedwriters.Retired
}

// writerWith returns the group's writer that has the key, unless its disk is unreachable: its locks would then block the others for ever.
func (g *group) writerWith(key reservation.Key) *sharedwriters.Member {
	g.mu.Lock()
	defer g.mu.Unlock()
	for uid, r := range g.resources {
		if w := g.writer(r); w != nil && w.Key == key {
			unreachable := func(report lifecycle.ResourceReport) bool { return report.UID == uid && report.Unreachable }
			if !slices.ContainsFunc(g.report.Resources, unreachable) {
				return w
			}
		}
	}
	return nil
}

// nextView returns a channel that is closed when the next view is installed.
func (m *Monitor) nextView() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.viewChanged
}

// fenceLostWriters surveys the disk until ctx ends, so that a lost member is fenced even if no application asks.
func (c *checker) fenceLostWriters(ctx context.Context, w *sharedwriters.Member) {
	for failures := 0; ctx.Err() == nil; {
		viewChanged := c.group.monitor.nextView()
		note := lifecycle.Noted{UID: c.uid, Serial: c.serial}
		if _, err := w.Survey(ctx); err == nil {
			failures = 0
		} else if failures++; failures > quietSurveys {
			note.Message = "the list of writers is unavailable: " + err.Error()
		}
		c.group.mu.Lock()
		c.group.step(note)
		c.group.mu.Unlock()
		select {
		case <-ctx.Done():
		case <-viewChanged:
		case <-time.After(resourcetype.VerifyInterval):
		}
	}
}

// listWriters answers an application's request for the writers of a disk.
func (g *group) listWriters(ctx context.Context, application, disk string) (appsocket.Writers, error) {
	w, err := g.writerFor(application, disk)
	if err != nil {
		return appsocket.Writers{}, err
	}
	writers, err := w.Survey(ctx)
	return appsocket.Writers{Self: w.Key, Writers: writers}, err
}

// writerFor returns the writer on a disk that the application with this UID depends on. Only such an application ends with its writer (O50).
func (g *group) writerFor(application, disk string) (*sharedwriters.Member, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	onDisk := func(d lifecycle.Dependency) bool { return slices.Equal(d.AnyOf, []string{disk}) }
	depends := slices.ContainsFunc(g.desired.Resources, func(d ResourceDesired) bool {
		return d.Resource.UID == application && slices.ContainsFunc(d.DependsOn, onDisk)
	})
	for uid, r := range g.resources {
		if !depends || r.record.Resource.Name != disk {
			continue
		}
		if !r.record.Live() || g.machine.IsPaused(uid) {
			return nil, errors.New("the disk is offline on this node, or does not respond")
		}
		if w := g.writer(r); w != nil {
			return w, nil
		}
	}
	return nil, appsocket.ErrNoSuchDisk
}
