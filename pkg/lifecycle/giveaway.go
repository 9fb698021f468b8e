package lifecycle

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

const (
	// killGrace is how long the users of an unreachable disk get to die before the disk is taken away under them. A process that
	// waits for I/O dies only when that I/O fails.
	killGrace = 2 * time.Second
	// abandonTimeout replaces deadlockTimeout for a group that has lost its storage and that another node waits for.
	abandonTimeout = 20 * time.Second
	// stuckTimeout is how long a resource may resist the stop before its restart until the group asks for a failover.
	stuckTimeout = 30 * time.Second
)

// awaited reports whether the group was withdrawn for another node. The loss of quorum has its own deadlines.
func (m *Machine) awaited() bool {
	return !m.saved.Desired.Run && m.saved.Desired.Awaited && m.burn == nil
}

// stopWaits reports whether a disk's graceful stop waits for the end of its pause. Its health checks go on meanwhile, and decide
// between a clean unmount and abandon.
func (m *Machine) stopWaits(r *resource) bool { return m.awaited() && r.paused() }

// abandon forces the stop of a group that has lost a disk while another node waits for it (O28). A graceful stop would need the disk.
func (m *Machine) abandon() {
	if !m.awaited() || !slices.ContainsFunc(m.resources, m.unreachable) {
		return
	}
	m.saved.AbandonedAt, m.saved.Forced = cmp.Or(m.saved.AbandonedAt, m.now), true
	urgentAt := m.saved.AbandonedAt + killGrace
	m.at(urgentAt)
	for _, r := range m.resources {
		if r.Phase == PhaseIdle || !m.unreachable(r) && !m.usesDisk(r, m.unreachable) {
			continue
		}
		r.doomed, r.urgent = true, r.urgent || m.now >= urgentAt
		switch {
		case r.op == nil && r.Phase == PhaseAdopting:
			r.Phase = PhaseDirty
		case r.op != nil && r.op.op != OpTerminate:
			m.cancel(r)
		}
	}
}

// stopTimeout is how long a withdrawn resource may resist a forced stop until the host is reset (O10).
func (m *Machine) stopTimeout(r *resource) time.Duration {
	if m.saved.AbandonedAt != 0 {
		return min(abandonTimeout, r.spec.Timing.Deadlock)
	}
	return r.spec.Timing.Deadlock
}

// stuckSince is when the first forced stop failed, or when a start was cancelled that has never returned; 0 for neither.
func (r *resource) stuckSince() time.Duration {
	if r.Phase != PhaseIdle {
		return r.StuckSince
	}
	if i := slices.IndexFunc(r.zombies, func(f *flight) bool { return f.op == OpOnline }); i >= 0 {
		return r.zombies[i].cancelledAt
	}
	return 0
}

func (r *resource) whyStuck() string {
	if r.Phase == PhaseIdle {
		return "a cancelled start has not returned"
	}
	return cmp.Or(r.stuck, "a forced stop has failed")
}

// escalateStuck asks for a failover on behalf of a resource that cannot be stopped, and so cannot be restarted (O28).
func (m *Machine) escalateStuck() {
	if !m.running() {
		return
	}
	for _, r := range m.resources {
		open := m.requests()
		i := slices.IndexFunc(open, func(f FailoverWanted) bool { return f.Resource == r.spec.Name })
		switch stuck := m.stuckForLong(r); {
		case stuck && i < 0:
			m.requestFailover(m.stuckRequest(r))
		case !stuck && i >= 0 && open[i].Stuck:
			m.clearFailover(r)
		}
	}
}

func (m *Machine) stuckForLong(r *resource) bool {
	since := r.stuckSince()
	if since == 0 || !r.inSpec || !r.spec.Online || r.spec.Timing.Restart.Policy != RestartAlways || m.recovering(r) {
		return false
	}
	m.at(since + stuckTimeout)
	return m.now >= since+stuckTimeout
}

func (m *Machine) stuckRequest(r *resource) FailoverWanted {
	f := FailoverWanted{Resource: r.spec.Name, Epoch: m.epoch(), At: m.now, Stuck: true, Message: string(ReasonStuck) + ": " + r.whyStuck()}
	lacksStorage := func(o *resource) bool { return o.spec.Kind == KindDisk && o.UnmetCount > 0 && o.Reserved == 0 }
	if lacksStorage(r) || m.usesDisk(r, lacksStorage) {
		f.Unmet = model.PreconditionStorage
	}
	return f
}
