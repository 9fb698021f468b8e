package lifecycle

import (
	"slices"
	"time"
)

// A group waits for the end of a blackout in one of two ways (docs/design/blackout.md): held, with its processes frozen by the
// caller, or halted, which stops it until Thaw.

// ReasonBlackout is shown for the resources of a held group.
const ReasonBlackout Reason = "FrozenWithoutQuorum"

// Freeze holds a group that is Protected: its health checks end, and nothing is started or stopped. The caller freezes the processes.
type Freeze struct{}

// Halt stops the group like Burn, but only until Thaw. A held group is killed at once, because a graceful stop would need its
// processes to run (O23).
type Halt struct{ Burn Burn }

// Thaw ends Freeze and Halt. The caller has thawed the processes of a held group.
type Thaw struct{}

func (Freeze) input() {}
func (Halt) input()   {}
func (Thaw) input()   {}

// SettledBy is when every group must be frozen or stopped for the node to go on waiting. The guardian takes over then.
func SettledBy(stopAt, selfFence time.Duration) time.Duration { return stopAt + selfFence*3/4 }

// HaltBy is the schedule for groups that cannot be frozen. Next to held groups it is shorter than after a plain loss of quorum, so
// that a forced stop ends before the guardian would kill those too.
func HaltBy(now, stopAt, selfFence time.Duration, othersHeld bool) Burn {
	if othersHeld {
		return BurnBy(now, SettledBy(stopAt, selfFence))
	}
	return BurnBy(now, stopAt+selfFence)
}

// Held reports whether the group is between Freeze and the Thaw, Halt or Burn that ends it.
func (m *Machine) Held() bool { return m.held }

// Protected reports whether the group may be frozen instead of stopped (O22): it is at rest, its disks enforce their reservations
// and keep them through a power loss, and each process depends on such a disk or on an address. The caller checks that the kernel
// guards the addresses.
func (m *Machine) Protected() bool {
	if !m.running() || m.Down() {
		return false
	}
	return !slices.ContainsFunc(m.resources, func(r *resource) bool {
		if r.op != nil || len(r.zombies) > 0 {
			return true
		}
		steady := r.Phase == PhaseOnline && !r.doomed && !r.Stopping
		return r.Phase != PhaseIdle && (!steady || !m.fenced(r) && enforced(RuleProtected))
	})
}

// fenced reports whether a successor can shut the resource out without this host's help.
func (m *Machine) fenced(r *resource) bool {
	switch {
	case r.spec.Kind == KindDisk:
		persists := r.Reservation.PTPL || r.Reservation.Proof // earlier releases recorded only Proof, which implies PTPL
		return r.Reservation.Enforced && persists && m.reserved(r)
	case r.spec.Kind == KindAddress:
		return true
	case r.spec.Exposed && !r.spec.Leased:
		return false
	}
	return slices.ContainsFunc(r.spec.DependsOn, func(d Dependency) bool {
		return len(d.AnyOf) > 0 && !slices.ContainsFunc(d.AnyOf, func(name string) bool {
			o := m.named(name)
			return o == nil || !m.fenced(o)
		})
	})
}

func (m *Machine) onFreeze() {
	if !m.Protected() {
		return
	}
	m.held = true
	for _, r := range m.resources {
		m.unwatch(r)
	}
}

// onBurn starts a stop, or makes a halt final. A stop that is under way never gets more time.
func (m *Machine) onBurn(b Burn, temporary bool) {
	if m.halted {
		b = Burn{Grace: min(b.Grace, m.burn.Grace), Hard: min(b.Hard, m.burn.Hard)}
	}
	if m.held {
		for _, r := range m.resources {
			r.doomed = r.Phase != PhaseIdle
		}
	}
	m.burn, m.held, m.halted, m.thawDue = &b, false, temporary, false
}

func (m *Machine) onHalt(in Halt) {
	if m.burn == nil || m.halted {
		m.onBurn(in.Burn, true)
	}
}

func (m *Machine) onThaw() {
	m.held, m.thawDue = false, m.halted
}

// endHalt ends a halt after Thaw. In maintenance, only the halt makes the machine terminate resources, so it lasts until the doomed
// ones are gone: they may be frozen.
func (m *Machine) endHalt() {
	maintenance := m.saved.Desired.Frozen && m.saved.Desired.Run
	if !m.thawDue || maintenance && slices.ContainsFunc(m.resources, func(r *resource) bool { return r.doomed && !r.gone() }) {
		return
	}
	m.burn, m.halted, m.thawDue = nil, false, false
	for _, r := range m.resources {
		if r.Phase != PhaseOnline || r.doomed {
			r.Reserved = 0 // a disk is acquired again before it is mounted again
		}
	}
}
