package monitor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// ErrInUse means that the monitor runs the resource, or one that overlaps it, or is about to.
var ErrInUse = errors.New("the cluster runs the resource on this node")

// readOnlyGrace is how long a start waits for a cancelled call that changes nothing.
const readOnlyGrace = 100 * time.Millisecond

// Outside is a call on a resource that the monitor does not run.
type Outside struct {
	Group    resourcetype.Identity
	Resource ResourceDesired
	Networks map[string]resourcetype.NetworkInfo
	// Overlaps reports whether the call could affect another resource with this spec. It is nil for a call that changes nothing.
	Overlaps func(spec json.RawMessage) bool
	// beforeStart allows the call for a resource that is wanted here, until its start begins.
	beforeStart bool
}

// covers reports whether a resource must not start or run during the call.
func (o *Outside) covers(uid string, spec json.RawMessage) bool {
	return uid == o.Resource.Resource.UID || o.Overlaps != nil && o.Overlaps(spec)
}

// Exclusive runs call unless the monitor has or wants a resource that o covers. A start of such a resource cancels the call, and
// waits until it has returned. In both cases the result is ErrInUse. The caller must wait until Adopt and CleanUp have run.
//
// No start can slip through. A start first changes its group's state and then looks for exclusions, while Exclusive first adds
// its exclusion and then looks at the groups. Whichever comes second sees the other.
func (m *Monitor) Exclusive(ctx context.Context, o *Outside, call func(context.Context, *resourcetype.Instance) error) (err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	e := &exclusion{Outside: o, cancel: cancel, done: make(chan struct{})}
	m.exclusions.add(e)
	defer m.exclusions.remove(e)
	if m.inUse(o) {
		return ErrInUse
	}
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("the resource type %s panicked: %v", o.Resource.Type, p)
		}
	}()
	err = call(ctx, m.outsideInstance(o))
	if errors.Is(context.Cause(ctx), ErrInUse) {
		return ErrInUse
	}
	return err
}

// Wants reports whether the group is assigned to this node with the resource online. It is cheap.
func (m *Monitor) Wants(groupUID, resourceUID string) bool {
	g := m.find(groupUID)
	if g == nil {
		return false
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.wants(func(uid string, _ json.RawMessage) bool { return uid == resourceUID })
}

func (m *Monitor) find(groupUID string) *group {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.groups[groupUID]
}

// inUse looks only at the resource's own group for a call that changes nothing. Such calls are frequent, and a node may have a
// thousand groups.
func (m *Monitor) inUse(o *Outside) bool {
	if o.Overlaps == nil {
		g := m.find(o.Group.UID)
		return g != nil && g.uses(o)
	}
	return slices.ContainsFunc(m.all(), func(g *group) bool { return g.uses(o) })
}

// uses reports whether the group wants a resource that o covers, or may still have one. A resource that has started is judged by
// the spec with which it started.
func (g *group) uses(o *Outside) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !o.beforeStart && g.wants(o.covers) {
		return true
	}
	if in := g.incoming; in.exists() && o.covers(in.Image.Resource, in.record.Spec) {
		return true
	}
	_, saved := g.machine.Saved()
	for uid, r := range g.resources {
		state, known := saved[uid]
		present := known && state.Phase != lifecycle.PhaseIdle || g.machine.Busy(uid)
		if present && o.covers(uid, r.record.Spec) {
			return true
		}
	}
	return false
}

// wants reports whether a resource that matches should be online here. The group is locked.
func (g *group) wants(matches func(uid string, spec json.RawMessage) bool) bool {
	return g.desired.Run && slices.ContainsFunc(g.desired.Resources, func(d ResourceDesired) bool {
		return d.Online && matches(d.Resource.UID, d.Spec)
	})
}

func (m *Monitor) outsideInstance(o *Outside) *resourcetype.Instance {
	opts, d := m.identity(), &o.Resource
	return &resourcetype.Instance{
		Type: d.Type, Resource: d.Resource, Group: o.Group, Spec: d.Spec, Created: d.Created, Provisioned: d.Provisioned,
		Cluster: opts.Cluster, ClusterID: opts.ClusterID, NodeName: opts.NodeName, Node: opts.Node, Generation: opts.Generation,
		Networks: o.Networks, NetworkName: d.NetworkName, Addresses: d.Addresses, Disks: d.Disks, Containers: d.Containers,
		PendingTimeout: d.Timing.WithDefaults().Pending, CgroupRoot: opts.CgroupRoot, RunDir: opts.RunDir,
		Log: about(opts.Log, "resource", d.Resource.String(), "type", d.Type),
	}
}

// exclusion is a call of Exclusive that is under way.
type exclusion struct {
	*Outside
	cancel context.CancelCauseFunc
	done   chan struct{}
}

type exclusions struct {
	mu     sync.Mutex
	active map[*exclusion]bool
}

func (x *exclusions) add(e *exclusion) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.active == nil {
		x.active = map[*exclusion]bool{}
	}
	x.active[e] = true
}

func (x *exclusions) remove(e *exclusion) {
	x.mu.Lock()
	defer x.mu.Unlock()
	delete(x.active, e)
	close(e.done)
}

// cover reports whether a call excludes the start of inst.
func (x *exclusions) cover(inst *resourcetype.Instance) bool {
	x.mu.Lock()
	defer x.mu.Unlock()

	for e := range x.active {
		if e.covers(inst.Resource.UID, inst.Spec) {
			return true
		}
	}
	return false
}

// preempt cancels the calls that exclude the start of inst, and waits for them. A call that stops something must have returned,
// or it could stop what is started next. A call that changes nothing is left behind if it hangs.
func (x *exclusions) preempt(ctx context.Context, inst *resourcetype.Instance) error {
	x.mu.Lock()
	active := slices.Collect(maps.Keys(x.active))
	x.mu.Unlock()
	for _, e := range active {
		if !e.covers(inst.Resource.UID, inst.Spec) {
			continue
		}
		e.cancel(ErrInUse)
		var abandon <-chan time.Time
		if e.Overlaps == nil {
			abandon = time.After(readOnlyGrace)
		}
		select {
		case <-e.done:
		case <-abandon:
		case <-ctx.Done():
			return fmt.Errorf("waiting for the stop of a stray copy of %s: %w", e.Resource.Resource, ctx.Err())
		}
	}
	return nil
}
