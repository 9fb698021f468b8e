package autonomy

import (
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// DefaultMany is how many groups a view must have lost at once for its members to decide about them, although an API server is there (J11): its
	// writes, one for each group, would take longer than all the rest.
	DefaultMany = 100
	// hasteLimit is how long that may take to begin. Then the API server is obeyed again, whose controllers decide as ever.
	hasteLimit = 2 * time.Second
)

// Hastens says that the standing brings a view that has lost so many groups that its members decide about them (J11). Whoever drives the machine
// then tells it everything before the standing, as before any session (J7).
func (m *Machine) Hastens(st *membership.Status) bool {
	switch {
	case m.haste > 0:
		return true
	case m.cfg.Many <= 0 || !m.cfg.Decides || !st.Acting || st.View == nil || m.before == nil || m.before.Equal(st.View) || m.saved.Copy == nil:
		return false
	case !allReach(st):
		return false // what such a member knows may be from before a backup was restored, and would count for more than what the others see
	}
	return snapshot.GivenTo(m.saved.Copy.Groups, func(owner model.Member) bool {
		return slices.Contains(m.before.Members, owner) && !slices.Contains(st.View.Members, owner)
	}) >= m.cfg.Many
}

// allReach says that every member of the view reaches the API server, as far as it has said so.
func allReach(st *membership.Status) bool {
	return st.ReachesAPI && !slices.ContainsFunc(st.Peers, func(p membership.PeerStatus) bool { return st.View.Has(p.ID) && !p.ReachesAPI })
}

// Hasty says that this node waits for its view's coordinator to open a session, and obeys nobody until it does, or hasteLimit is over.
func (m *Machine) Hasty() bool { return m.haste > 0 }

// hasten takes notice of a view, before it is this node's.
func (m *Machine) hasten(now time.Duration, st *membership.Status) {
	if m.Hastens(st) && !m.saved.Pending && !m.before.Equal(st.View) {
		m.haste = now + hasteLimit
	}
	if st.Acting && st.View != nil {
		m.before = st.View
	}
}

// calm ends the haste when its time is over, or when the session that it was for is there.
func (m *Machine) calm(now time.Duration) {
	if m.haste > 0 && (m.saved.Pending || now >= m.haste) {
		m.haste, m.out.Changed = 0, true
	}
}
