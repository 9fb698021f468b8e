package autonomy

import (
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/membership"
)

// pacesToJoin extends the time that members have to join a session in a large cluster, in units of Machine.Pace.
const pacesToJoin = 4

// writesToLeave is how many writes may pass until all members have left a session that has ended.
const writesToLeave = 3

// joinTimeout is how long a session without a journal may keep a reachable API server's manager from deciding (J13).
func (m *Machine) joinTimeout() time.Duration { return hasteLimit + pacesToJoin*m.Pace() }

// reachableFor returns for how long the view has reached the API server without a break, counted from since at the earliest.
func (m *Machine) reachableFor(now, since time.Duration) time.Duration {
	if !m.anyReaches() {
		return 0
	}
	return now - max(since, m.unreached)
}

// giveUp ends a session that has nothing to replay and that some member has not joined in time (J13). A member with an unknown
// journal keeps announcing it, so no node applies the API server's assignments because of this (J2).
func (m *Machine) giveUp(now time.Duration) {
	l := m.lead
	switch {
	case l.over || len(l.log) > 0 || m.reachableFor(now, l.opened) < m.joinTimeout():
	case !l.running && !l.all(func(o *member) bool { return len(o.at.Journal) == 0 }):
	case !l.urgent && !enforced(ruleGiveUp):
	default:
		l.hasty = false
		l.finish(now)
		m.needs.delay(now, minSessionRetry, maxSessionRetry)
	}
}

// released ends a member's part in a session that was given up before it began. It returns false if the member has a journal.
func (m *Machine) released(f *follow, l *Lead) bool {
	if !l.Over || l.Running || f.begun || len(m.saved.Journal) > 0 {
		return false
	}
	f.cleared = true
	if m.saved.Pending {
		m.saved.Lost = m.saved.Lost || l.Lost
		m.leave()
	}
	return true
}

// leaveEnded ends a member's part in a session whose end it has learned only from the coordinator's heartbeats (J13).
func (m *Machine) leaveEnded(now time.Duration) {
	view := m.st.View
	if !m.saved.Pending || !m.st.Acting || view == nil || !enforced(ruleGiveUp) || m.reachableFor(now, m.joined) < m.joinTimeout() {
		return
	}
	ended := slices.ContainsFunc(m.st.Peers, func(p membership.PeerStatus) bool {
		return p.ID == view.ID.Coordinator && view.Equal(p.View) && !p.Pending && !p.Silent
	})
	f := m.follow
	replayed := len(m.saved.Journal) == 0 || f != nil && f.running && f.written == f.has
	if ended && replayed {
		m.leave()
	}
}

// leave returns to the API server's assignments. The node acknowledges nothing more in its last session.
func (m *Machine) leave() {
	if f := m.follow; f != nil {
		f.cleared, f.running = true, false
	}
	m.saved.Pending, m.saved.Journal, m.kept.unread, m.hasty = false, nil, "", false
	m.whole()
	m.save()
}

// trackUnmerged notes whether the view has a journal that this node has not received (J5).
func (m *Machine) trackUnmerged() {
	switch {
	case m.anyOther(func(p *membership.PeerStatus) bool { return p.Pending }):
		m.unmerged = m.unmerged || !m.merged()
	case m.saved.Pending || !m.allAnnounced():
	default:
		// All members have left the session, so they had nothing to replay. One that entered the view with a journal may
		// have lost an earlier one, and could not tell this node.
		if m.unmerged && !m.cleanView && enforced(ruleLost) {
			m.saved.Lost = true
			m.whole()
			m.save()
		}
		m.unmerged, m.cleanView = false, true
	}
}
