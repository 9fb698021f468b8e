package membership

import (
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/quorum"
)

// Rules R13 to R15: a node whose keeping ends keeps its view and its generation for a bounded time, and installs no other view.
// If it acts in that view again, a majority still carries the view. View numbers only increase (R3), so no later view has had a
// majority, and no node has taken over. docs/design/blackout.md has the full argument.

// blackout is the state of a node that waits for quorum to return in its view.
type blackout struct {
	// Since is when keeping ended, StopAt when the caller begins to freeze or stop, Until when the node gives up.
	Since  time.Duration `json:"since"`
	StopAt time.Duration `json:"stopAt"`
	Until  time.Duration `json:"until"`
	// YieldAt is when the node gives up because a new view could form with it (R14); 0 while none could.
	YieldAt time.Duration `json:"yieldAt,omitempty"`
}

// BlackoutBegan reports that keeping has ended and that the node waits for quorum to return in View. BlackoutEnded or QuorumLost
// follows, by Until at the latest.
type BlackoutBegan struct {
	View  *View
	Until time.Duration
	At    time.Duration
}

// BlackoutEnded reports that the node acts again in the view that it kept, so no view has excluded it.
type BlackoutEnded struct {
	// Lasted is the time without keeping.
	Lasted time.Duration
	At     time.Duration
}

func (BlackoutBegan) event() {}
func (BlackoutEnded) event() {}

// Abandon ends a blackout, and with it the generation. It does nothing outside a blackout.
func (m *Machine) Abandon(now time.Duration) {
	if m.inBlackout() {
		m.loseQuorum(now)
	}
	m.settle(now)
}

func (m *Machine) inBlackout() bool { return m.v.Blackout.Until != 0 }

// holdsView reports whether the node proposes the members of its view, whether or not it hears them, and installs no other view.
func (m *Machine) holdsView() bool { return m.inBlackout() && enforced(R13) || m.v.GatherUntil != 0 }

// beginBlackout starts the wait after keeping has ended, and reports whether the node may wait.
func (m *Machine) beginBlackout(now, ended time.Duration) bool {
	// A view in which the node has not acted may never have had a majority, so a view with a lower number could still act (R13a).
	if m.cfg.Blackout <= 0 || !m.v.ActedInView && enforced(R13a) {
		return false
	}
	b := blackout{Since: ended, StopAt: ended}
	if m.challenging() {
		b.StopAt += m.cfg.stopDelay()
	}
	b.Until = b.StopAt + m.cfg.Blackout
	if b.Until <= now {
		return false
	}
	m.v.Blackout, m.v.GatherUntil = b, 0
	m.v.Acted, m.v.ActedInView = false, false
	m.changed, m.stale = true, true
	m.events = append(m.events, BlackoutBegan{View: m.v.View, Until: b.Until, At: now})
	return true
}

// endBlackout is called when the node begins to act.
func (m *Machine) endBlackout(now time.Duration) {
	if !m.inBlackout() {
		return
	}
	m.events = append(m.events, BlackoutEnded{Lasted: now - m.v.Blackout.Since, At: now})
	m.v.Blackout = blackout{}
	m.lostSince = 0 // the time without a network does not count against the witness (R8g)
	m.changed, m.stale = true, true
	// Quorum that needs the witness was won against the missing members, as in any failover. Nothing suggests that they will return.
	noWitness := func(uint64) time.Duration { return quorum.Lapsed }
	if m.quorumUntil(m.carriesView, noWitness) > now && enforced(R15) {
		m.v.GatherUntil = now + m.cfg.Hold()
	}
}

// reviewBlackout ends the waits of R13 and R15 when they have expired or cannot succeed (R14).
func (m *Machine) reviewBlackout(now time.Duration) {
	if m.v.GatherUntil != 0 && m.v.GatherUntil <= now {
		m.v.GatherUntil, m.stale = 0, true
	}
	if !m.inBlackout() {
		return
	}
	b := &m.v.Blackout
	switch wait := m.yieldAfter(); {
	case wait == 0:
		b.YieldAt = 0
	case b.YieldAt == 0 || now+wait < b.YieldAt:
		b.YieldAt = now + wait
	}
	expired := b.Until <= now || b.YieldAt != 0 && b.YieldAt <= now
	if expired || m.v.Leaving || m.viewSuperseded() && enforced(R13) {
		m.loseQuorum(now)
	}
}

// viewSuperseded reports whether the view is known to have been replaced, or to have lost its majority for good.
func (m *Machine) viewSuperseded() bool {
	view := m.v.View
	if m.p.HighestView > view.ID.Number { // read from the witness, or forced
		return true
	}
	if slices.ContainsFunc(m.v.Peers, func(p Peer) bool { return !p.Silent && p.View != nil && p.View.ID.Number > view.ID.Number }) {
		return true
	}
	remaining := slices.DeleteFunc(slices.Clone(view.Members), func(o model.Member) bool {
		p := m.peer(o.ID)
		return p != nil && p.Generation > o.Generation
	})
	return !m.quorateSet(ids(remaining))
}

// yieldAfter returns how long the node may keep a new view from forming, or 0 if the nodes that hear each other could not have quorum
// in one (R14).
func (m *Machine) yieldAfter() time.Duration {
	connected := ids(m.bestSet())
	carriers := m.carriers(connected)
	wait := 2 * m.cfg.Hold()
	switch {
	case !m.quorateSet(connected):
		return 0
	case m.quorateWith(connected, 0) || !m.quorateSet(carriers):
		return wait
	case len(carriers) < len(connected) && slices.ContainsFunc(connected, m.reachesWitness):
		// The carriers may win the witness and resume. They get the time of the slowest challenge (R8i).
		return wait + reluctance*m.witnessWait()
	}
	return 0
}

// carriers returns the nodes of the set that carry this node's view.
func (m *Machine) carriers(set []model.NodeID) []model.NodeID {
	return slices.DeleteFunc(slices.Clone(set), func(id model.NodeID) bool {
		p := m.peer(id)
		return p != nil && !p.View.Equal(m.v.View)
	})
}

// witnessCandidates returns the members that may be the taker of the witness. A view normally drops the members that cannot act in
// it. A view that is held does not, so they are left out here (R14a).
func (m *Machine) witnessCandidates() []model.NodeID {
	if m.holdsView() && enforced(R14a) {
		return m.carriers(ids(m.bestSet()))
	}
	return ids(m.v.View.Members)
}
