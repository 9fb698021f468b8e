package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/reservation"
)

const (
	// freezeTimeout is selfFence.freezeTimeout. Most faults are shorter, and some outlast it.
	freezeTimeout = 5 * time.Second
	// frozenVerifyInterval is that of package monitor.
	frozenVerifyInterval = 250 * time.Millisecond
)

// hold is what the simulated monitor keeps about a held group.
type hold struct {
	frozen, thaw bool
	loop         loop
}

// startFreezer runs the agent's real freezer, in a cluster that waits out blackouts.
func (a *agent) startFreezer() {
	if !a.node.c.opts.Freeze {
		return
	}
	a.freezer.start(a, func() time.Duration { return a.Freezer.Step(context.Background()) })
}

// Abandon implements blackout.Membership.
func (a *agent) Abandon(_ context.Context, until time.Duration) error {
	if a.node.host.Status().BlackoutUntil == until {
		a.node.host.Abandon()
	}
	return nil
}

// freezerOf implements blackout.Monitor, as monitorOf does groups.Monitor.
type freezerOf struct{ *agent }

func (m freezerOf) Freeze(stopAt, selfFence time.Duration) {
	groups := m.sorted()
	for _, g := range groups {
		g.discard("the node has lost quorum")
	}
	others := slices.DeleteFunc(slices.Clone(groups), (*group).freeze)
	for _, g := range others {
		g.step(lifecycle.Halt{Burn: lifecycle.HaltBy(m.node.now(), stopAt, selfFence, len(others) < len(groups))})
	}
}

func (m freezerOf) FreezeState() monitor.FreezeState {
	s := monitor.FreezeState{Settled: true}
	for _, g := range m.groups {
		if g.machine.Held() && g.hold.frozen {
			s.Frozen++
		} else if !g.machine.Down() {
			s.Settled = false
		}
		s.TakenOver = s.TakenOver || g.takenOver
	}
	return s
}

func (m freezerOf) Thaw() {
	for _, g := range m.sorted() {
		if g.takenOver = false; g.machine.Held() {
			g.hold.thaw = true
			g.hold.loop.wake()
		} else {
			g.step(lifecycle.Thaw{})
		}
	}
}

func (g *group) instances(kind lifecycle.Kind) []*instance {
	return slices.DeleteFunc(g.agent.node.all(), func(inst *instance) bool { return inst.group != g.uid || inst.kind != kind })
}

// freeze holds the group if it may be frozen, and reports whether it is held.
func (g *group) freeze() bool {
	if g.machine.Held() {
		g.hold.thaw = false
		return true
	}
	if g.closed || !g.machine.Protected() || !g.agent.node.guards && len(g.instances(lifecycle.KindAddress)) > 0 {
		return false
	}
	h := &hold{}
	g.hold = h
	g.step(lifecycle.Freeze{})
	h.loop.start(g.agent, func() time.Duration {
		if g.keepFrozen(h); g.hold != h || !g.machine.Held() {
			return 0
		}
		return frozenVerifyInterval
	})
	return true
}

// keepFrozen freezes the processes, reads the reservations, and thaws or kills the group if that is due.
func (g *group) keepFrozen(h *hold) {
	held := func() bool { return !g.closed && g.hold == h && g.machine.Held() }
	if !held() {
		return
	}
	h.frozen = true
	for _, inst := range g.instances(lifecycle.KindProcess) {
		inst.frozen = true
	}
	thawing, err := h.thaw, g.verifyDisks()
	switch {
	case !held():
	case errors.Is(err, reservation.ErrLost):
		_, stale := errors.AsType[*reservation.StaleError](err)
		g.takenOver = stale && !h.thaw
		now := g.agent.node.now()
		if g.step(lifecycle.Halt{Burn: lifecycle.Burn{Grace: now, Hard: now + 2*time.Second}}); h.thaw {
			g.step(lifecycle.Thaw{})
		}
	case err == nil && thawing && h.thaw && g.agent.mayAct() == nil:
		for _, inst := range g.instances(lifecycle.KindProcess) {
			g.agent.node.c.check.thawed(inst)
			inst.frozen = false
		}
		g.step(lifecycle.Thaw{})
	}
}

func (g *group) verifyDisks() error {
	var errs []error
	self := g.agent.current
	for _, inst := range g.instances(lifecycle.KindDisk) {
		errs = append(errs, (&operation{thread: self, g: g, spec: g.spec(inst.resource), epoch: g.machine.Epoch()}).verify())
	}
	return errors.Join(errs...)
}

// thawed checks S1: a process never runs again after its group has started elsewhere.
func (k *checker) thawed(inst *instance) {
	k.c.Trace("node %d %s of epoch %d thaws", inst.node.id, inst.name, inst.epoch)
	for _, n := range k.c.nodes {
		for _, other := range n.all() {
			if n != inst.node && !shared(inst) && other.group == inst.group && other.epoch > inst.epoch && other.since > inst.since {
				k.c.Fail("S1: node %d thaws %s although node %d has started %s", inst.node.id, inst.name, n.id, other.name)
			}
		}
	}
}

// runDeadline is when the host's processes must be frozen or gone, whether or not the agent has postponed the stop.
func (n *node) runDeadline() time.Duration {
	return min(n.lease.StopBegins(), max(n.lease.KeepingUntil, n.queuedGrantsUntil)+n.c.WitnessWait()) + selfFence
}

// mayRemain reports whether S4 allows the instance after runDeadline: it is frozen or fenced, and freezeTimeout has not passed.
func (n *node) mayRemain(inst *instance) bool {
	harmless := inst.frozen || inst.kind == lifecycle.KindAddress && n.guards ||
		inst.kind == lifecycle.KindDisk && inst.disk.enforced && inst.disk.ptpl
	return harmless && n.now() <= min(n.deadline(), n.runDeadline()+freezeTimeout)+grace
}
