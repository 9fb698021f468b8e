package membership

import (
	"time"

	"github.com/quorate/quorate/pkg/model"
)

// firstAction is when this process first found itself acting in a view.
type firstAction struct {
	view model.ViewID
	at   time.Duration
}

func (m *Machine) noteFirstAction(now time.Duration) {
	if view := m.v.View; view != nil && m.v.ActedInView && m.first.view != view.ID {
		m.first = firstAction{view: view.ID, at: now}
	}
}

// behind reports whether a peer has not entered this node's view, and could no longer act in an older one when it sent its last
// heartbeat. That happens to a member whose state disk cannot reserve the view's number (R12).
//
// When this node first acted, a majority had left the older views, so the acting leases in those views ended within 1.03 T (R4, R7).
// A grant expires at most T after the datagram that it answers, so a late enough grant shows that the peer spoke after that.
func (m *Machine) behind(p *Peer) bool {
	view := m.v.View
	if view == nil || m.first.view != view.ID || p.View != nil && p.View.ID.Number >= view.ID.Number {
		return false
	}
	hold := max(m.cfg.Hold(), m.p.LongestHold)
	return p.GrantUntil > m.first.at+promiseFor(hold)+hold
}
