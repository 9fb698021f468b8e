package cluster

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/runstate"
)

// monitorOf implements groups.Monitor. It stands for package monitor, whose goroutines, timers and files cannot run deterministically,
// around the real lifecycle machines.
type monitorOf struct{ *agent }

// sorted returns the groups in the order of their names, as package monitor does.
func (a *agent) sorted() []*group {
	list := make([]*group, 0, len(a.groups))
	for _, g := range a.groups {
		list = append(list, g)
	}
	slices.SortFunc(list, func(x, y *group) int { return cmp.Or(cmp.Compare(x.name, y.name), cmp.Compare(x.uid, y.uid)) })
	return list
}

func (m monitorOf) SetIdentity(id model.NodeID, generation model.Generation, _ string) error {
	self := model.Member{ID: id, Generation: generation}
	switch {
	case m.facts.Self == self:
	case !m.down():
		return fmt.Errorf("a group still runs in generation %d", m.facts.Self.Generation)
	default:
		for _, g := range m.groups {
			g.drop()
		}
	}
	m.facts.Self = self
	return nil
}

func (m monitorOf) Adopt() ([]resourcetype.Identity, error) {
	var adopted []resourcetype.Identity
	for _, uid := range slices.Sorted(maps.Keys(m.node.records)) {
		if r := m.node.records[uid]; r.life == m.facts.Self.Generation && m.groups[uid] == nil {
			adopted = append(adopted, m.restore(uid, r).report.Group)
		}
	}
	m.spreadFacts()
	return adopted, nil
}

// CleanUp terminates everything that no adopted group owns.
func (m monitorOf) CleanUp(ctx context.Context) []monitor.Leftover {
	n := m.node
	orphans := slices.DeleteFunc(n.all(), func(inst *instance) bool {
		return m.groups[inst.group] != nil && inst.life == m.facts.Self.Generation
	})
	n.discardImages(func(uid string, img *image) bool { return m.groups[uid] == nil || img.life != m.facts.Self.Generation })
	slices.SortFunc(orphans, bySafety)
	for _, inst := range orphans {
		m.pause(n.c.Between(time.Millisecond, 10*time.Millisecond))
		n.destroy(inst, "clean-up")
	}
	gone := func(inst *instance) bool { return n.instances[inst.resource] != inst }
	for orphans = slices.DeleteFunc(orphans, gone); len(orphans) > 0 && ctx.Err() == nil; orphans = slices.DeleteFunc(orphans, gone) {
		m.pause(10 * time.Millisecond)
	}
	maps.DeleteFunc(n.records, func(uid string, _ groupRecord) bool { return m.groups[uid] == nil })
	var left []monitor.Leftover
	for _, inst := range orphans {
		left = append(left, monitor.Leftover{Resource: resourcetype.Identity{Namespace: namespace, Name: inst.name}, Message: "it is busy"})
	}
	return left
}

func (m monitorOf) Apply(d monitor.GroupDesired) error {
	g := m.groups[d.Group.UID]
	if g == nil {
		g = m.newGroup(d.Group.UID, d.Group.Name, lifecycle.New(m.floors.known[d.Group.UID]))
	}
	if g.forgotten || g.closed {
		return &lifecycle.RefusedError{Message: "the group is being removed from this node"}
	}
	wants := m.translate(d)
	if err := g.machine.Refuses(wants); err != nil {
		g.tell()
		return err
	}
	image, err := g.admitImage(&d)
	if err != nil {
		return err
	}
	if err := m.floors.RaiseFloor(g.uid, d.Epoch); err != nil && d.Run {
		return err // a stop does not depend on the disk
	}
	ran := g.desired.Run
	if ran && !d.Run {
		m.node.c.check.withdraws(g, &d)
	}
	resources := g.desired.Resources
	if g.desired = wants; !d.Run {
		g.desired.Resources = resources
	}
	g.image = image
	g.followAssignment(ran)
	g.step(m.facts, lifecycle.Apply{Desired: wants})
	return nil
}

// translate converts an assignment for the lifecycle machine.
func (m monitorOf) translate(d monitor.GroupDesired) lifecycle.Desired {
	wants := lifecycle.Desired{Run: d.Run, Epoch: d.Epoch, View: d.View, Unproven: d.Unproven, Frozen: d.Frozen, Departing: d.Departing}
	wants.Awaited = d.Awaited && !d.Run
	for i := range d.Resources {
		r := &d.Resources[i]
		spec := lifecycle.Resource{
			UID: r.Resource.UID, Name: r.Resource.Name, Kind: lifecycle.KindProcess, Online: r.Online, DependsOn: r.DependsOn,
			Timing: r.Timing.WithDefaults(), Fingerprint: "1", Device: m.node.c.devices[r.Resource.Name],
		}
		switch {
		case spec.Device != "":
			spec.Kind, spec.Timing.Pause = lifecycle.KindDisk, pauseTimeout
		case r.Type == string(v1alpha1.TypeIPAddress):
			spec.Kind = lifecycle.KindAddress
		}
		wants.Resources = append(wants.Resources, spec)
	}
	return wants
}

func (m monitorOf) Forget(uid string) {
	g := m.groups[uid]
	if g == nil {
		return
	}
	g.forgotten = true
	if g.desired.Run {
		g.desired.Epoch++
		g.image = runstate.ImageID{}
	}
	g.discard("the group was deleted")
	g.desired = lifecycle.Desired{Epoch: g.desired.Epoch, View: g.desired.View}
	g.step(lifecycle.Apply{Desired: g.desired})
}

func (m monitorOf) ViewInstalled(view lifecycle.View) {
	m.facts.Views = m.facts.Views.Install(view)
	m.spreadFacts()
}

func (m monitorOf) ViewLost() {
	m.facts.Views = m.facts.Views.Lose()
	m.spreadFacts()
}

func (m monitorOf) SetFencing(f lifecycle.Fencing) {
	if !reflect.DeepEqual(m.facts.Fencing, f) {
		m.facts.Fencing = f
		m.spreadFacts()
	}
}

func (m monitorOf) spreadFacts() {
	for _, g := range m.sorted() {
		g.step(m.facts)
	}
}

func (m monitorOf) Reports() []monitor.GroupReport {
	reports := make([]monitor.GroupReport, 0, len(m.groups))
	for _, g := range m.sorted() {
		reports = append(reports, g.report)
	}
	return reports
}

func (m monitorOf) Named(_, name string) []monitor.GroupReport {
	var reports []monitor.GroupReport
	for _, g := range m.sorted() {
		if g.name == name {
			reports = append(reports, g.report)
		}
	}
	return reports
}

func (m monitorOf) Active() bool {
	for _, g := range m.groups {
		if g.machine.MayRun() || g.received() != nil && enforced(ruleImageWatched) {
			return true
		}
	}
	return false
}

func (m monitorOf) down() bool {
	for _, g := range m.groups {
		if !g.machine.Down() {
			return false
		}
	}
	return true
}

func (m monitorOf) StopAll(_ context.Context, deadline time.Duration) []monitor.Leftover {
	burn := lifecycle.BurnBy(m.node.now(), deadline)
	for _, g := range m.sorted() {
		g.discard("the node has lost quorum")
		g.step(burn)
	}
	m.waitUntil(deadline, m.down)
	var left []monitor.Leftover
	for _, g := range m.sorted() {
		if !g.machine.Down() {
			left = append(left, monitor.Leftover{Group: g.report.Group, Message: "it has not stopped"})
		}
	}
	return left
}
