package membership

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/quorum"
)

const (
	// minPatience is how long a node waits for a member before its heartbeats say so.
	minPatience = 2 * time.Second
	// WaitExpiry is how long a Wait counts unless it is set again. A caller that hangs must not go on blaming others.
	WaitExpiry = 1500 * time.Millisecond
	// votePatience allows for a slow disk, because no group is down while the votes change.
	votePatience = 5 * time.Second
	// viewChange and voteChange are the sources of this package's own waits.
	viewChange = "view change"
	voteChange = "vote change"
)

// Wait says which members keep some work of this node from going on (R17).
type Wait struct {
	// For are the members. The node's own id means that it could not do its own part, so that it must not return from an exclusion.
	For []model.NodeID
	// Stranded says that this node has a group that it can neither serve nor give away, so that it should leave.
	Stranded bool
	// ServesNothing says that all of this node's groups are frozen or stopped. It overrides Indispensable.
	ServesNothing bool
	// Indispensable says that this node's exclusion would stop more than it serves, so that it stays.
	Indispensable bool
	// Serving are the members whose groups matter more than a change of the view or the votes.
	Serving []model.NodeID
	// Running is a digest of the groups that this node runs while it cannot report them, or 0. Heartbeats carry it.
	Running uint32
	// Progress is any value that changes when the work advances. A change starts the wait again.
	Progress uint64
	// Patience is how long the work may normally stand still. Less than two seconds count as two.
	Patience time.Duration
}

// timedWait is a Wait with the time at which it began for each member.
type timedWait struct {
	Wait
	expires time.Duration
	since   map[model.NodeID]time.Duration
}

// SetWait replaces the Wait of a source, which names the work. It takes effect with the next heartbeat.
func (m *Machine) SetWait(source string, w Wait, now time.Duration) {
	x := &m.exclusion
	if w.Stranded {
		w.For = []model.NodeID{m.cfg.Self}
	}
	empty := len(w.For)+len(w.Serving) == 0 && !w.Indispensable && w.Running == 0
	if empty || !m.cfg.ExcludeBlockers {
		delete(x.waits, source)
		return
	}
	before := x.waits[source]
	continues := before.Progress == w.Progress && now < before.expires
	w.Patience = max(w.Patience, minPatience)
	next := timedWait{Wait: w, expires: now + WaitExpiry, since: map[model.NodeID]time.Duration{}}
	for _, id := range w.For {
		since, known := before.since[id]
		if !known || !continues {
			since = now
		}
		next.since[id] = since
	}
	if x.waits == nil {
		x.waits = map[string]timedWait{}
	}
	x.waits[source] = next
}

// NeedsLinks reports whether the caller must keep SetLinks up to date.
func (m *Machine) NeedsLinks() bool {
	return m.exclusion.active || len(m.exclusion.waits) > 0 || m.peerWaits()
}

// SetLinks says for each peer whether the connection works that the sources of waits use. A peer that is not listed counts as linked.
func (m *Machine) SetLinks(linked map[model.NodeID]bool) {
	m.exclusion.unlinked = nil
	for id, works := range linked {
		if !works {
			m.exclusion.unlinked.add(int(id))
		}
	}
}

func (m *Machine) peerWaits() bool {
	for i := range m.v.Peers {
		if p := &m.v.Peers[i]; !p.Silent && len(p.complaints.awaited) > 0 {
			return true
		}
	}
	return false
}

// complaints is what one node's heartbeats say about the others.
type complaints struct {
	awaited, unlinked idSet
	// running answers the others' complaints; see Wait.Running.
	running uint32
}

func complaintsIn(msg *Message) (c complaints) {
	c.running = msg.Running
	for i := range msg.Heard {
		h := &msg.Heard[i]
		if h.Awaited {
			c.awaited.add(int(h.ID))
		}
		if h.Unlinked {
			c.unlinked.add(int(h.ID))
		}
	}
	return c
}

// updateComplaints sets what this node's heartbeats say. They list broken connections only while some node waits.
func (m *Machine) updateComplaints(now time.Duration) {
	x := &m.exclusion
	m.SetWait(viewChange, Wait{For: m.lateForView(now), Patience: 2 * m.p.LongestHold}, now)
	m.SetWait(voteChange, Wait{For: m.lateForRecord(), Patience: votePatience}, now)
	maps.DeleteFunc(x.waits, func(_ string, w timedWait) bool { return w.expires <= now })
	x.own = complaints{}
	x.unfit = false
	x.impending = false
	for source, w := range x.waits {
		x.own.running = max(x.own.running, w.Running)
		for id, since := range w.since {
			if id == m.cfg.Self && !w.Stranded {
				x.unfit = true
				continue
			}
			x.impending = x.impending || since+w.Patience-probeLead <= now
			if m.names(source, id, now) {
				x.own.awaited.add(int(id))
			}
		}
	}
	if len(x.own.awaited) > 0 || m.peerWaits() {
		x.own.unlinked = x.unlinked
	}
}

// names reports whether a source's wait for a member is a reason for an exclusion.
func (m *Machine) names(source string, id model.NodeID, now time.Duration) bool {
	w := m.exclusion.waits[source]
	if w.Stranded {
		return w.since[id]+w.Patience <= now && m.othersAct()
	}
	// A member that is behind gives no vote in this view, yet the record that it blocks still counts on it (R5). One
	// more failure could then end the quorum, and it would be too late to exclude that member.
	p := m.peer(id)
	endangersQuorum := source == voteChange && p != nil && m.behind(p)
	if isMembershipChange(source) && !endangersQuorum && m.spares(id, now) {
		return false
	}
	return m.overdue(w.since[id], w.Patience, now)
}

func isMembershipChange(source string) bool { return source == viewChange || source == voteChange }

// spares reports whether a member serves groups, and this node can work on without a new view or new votes.
func (m *Machine) spares(id model.NodeID, now time.Duration) bool {
	serves := false
	for source, w := range m.exclusion.waits {
		if len(w.For) > 0 && !isMembershipChange(source) {
			return false
		}
		// The choice of who leaves goes by broken connections first, so naming one member can cost another.
		serves = serves || slices.Contains(w.Serving, id) || slices.ContainsFunc(w.Serving, m.lacksLink(id))
	}
	return serves && m.actingUntil(now) > now
}

// lacksLink returns a test for members that have a broken connection, other than one to the member named.
func (m *Machine) lacksLink(named model.NodeID) func(model.NodeID) bool {
	others := except(ids(m.v.Proposal), named)
	return func(id model.NodeID) bool {
		ownBroken := func(o model.NodeID) bool { return (id == m.cfg.Self || id == o) && m.exclusion.unlinked.has(int(o)) }
		return slices.ContainsFunc(others, ownBroken) || m.brokenLinks(id, others) > 0
	}
}

// indispensable reports whether the caller has found that this node must stay.
func (m *Machine) indispensable() (stays bool) {
	for _, w := range m.exclusion.waits {
		if w.ServesNothing {
			return false
		}
		stays = stays || w.Indispensable
	}
	return stays
}

// waiting returns the members that name any member.
func (m *Machine) waiting() []model.Member {
	if len(m.exclusion.own.awaited) == 0 && !m.peerWaits() {
		return nil
	}
	content := func(o model.Member) bool { return len(m.complaintsOf(o.ID).awaited) == 0 }
	return slices.DeleteFunc(slices.Clone(m.v.Proposal), content)
}

// othersAct reports whether the peers that act could do without this node. Heartbeats do not say who is stranded, so nodes that
// all wait for the same view must not each count on the others.
func (m *Machine) othersAct() bool {
	return m.keepsQuorum(slices.DeleteFunc(ids(m.v.Proposal), func(id model.NodeID) bool {
		p := m.peer(id)
		return p == nil || p.Silent || !p.Acting
	}))
}

// lateForView returns the members that keep this node from acting in the view that all have proposed, because they do not enter it.
// That happens when a state disk cannot reserve the view's number (R12).
func (m *Machine) lateForView(now time.Duration) []model.NodeID {
	want := m.v.Proposal
	installed := m.v.View != nil && slices.Equal(m.v.View.Members, want)
	if len(want) == 0 || m.holdsView() || installed && (m.everyoneCarriesView() || m.actingUntil(now) > now) {
		return nil
	}
	return m.notEntering(want, installed)
}

// notEntering returns the members whose turn it is to enter the view: the coordinator, and all others once this node has installed it.
func (m *Machine) notEntering(want []model.Member, installed bool) []model.NodeID {
	var late []model.NodeID
	for i, o := range want {
		p := m.peer(o.ID)
		if p == nil {
			continue
		}
		if !slices.Equal(p.Proposal, want) {
			return nil
		}
		if installed && p.View != nil && p.View.ID.Number > m.v.View.ID.Number {
			return nil // this node is the late one
		}
		behind := p.View == nil || !slices.Equal(p.View.Members, want) || p.View.ID.Number < m.p.HighestView
		if isCoordinator := i == 0; behind && (isCoordinator || installed) {
			late = append(late, p.ID)
		}
	}
	return late
}

// lateForRecord returns the members that keep a tentative record from being committed (R5). Until then the nodes need a majority under
// two records, so they survive fewer failures than status says, and no save of a checkpoint may be safe (O32).
func (m *Machine) lateForRecord() []model.NodeID {
	record, view := m.durable().Tentative, m.v.View
	if record == nil || view == nil || m.holdsView() || !slices.Equal(view.Members, m.v.Proposal) {
		return nil
	}
	var outside, lacking []model.NodeID
	for _, o := range view.Members {
		switch p := m.peer(o.ID); {
		case p == nil:
		case p.View == nil || p.View.ID.Number < view.ID.Number:
			outside = append(outside, p.ID)
		case !p.View.Equal(view):
			return nil // this node is the late one
		case quorum.Compare(p.Tentative, record) < 0 && quorum.Compare(p.Committed, record) < 0:
			lacking = append(lacking, p.ID)
		}
	}
	// Members take the record from the coordinator, which offers it only when all are in the view.
	switch {
	case len(outside) > 0:
		return outside
	case slices.Contains(lacking, view.ID.Coordinator):
		return []model.NodeID{view.ID.Coordinator}
	}
	return lacking
}
