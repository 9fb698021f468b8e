package membership

import (
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/quorum"
)

// Rule R17: a member that blocks the others excludes itself, provided that they keep quorum and then serve more.
//
// It ends its generation and sends nothing, neither to its peers nor to the witness. The others cannot tell that from a crash, which
// may happen at any time, so no safety rule depends on this file. Only the choice of the node matters, and only for availability. All
// nodes make that choice from the same heartbeats, and a node acts on it only after it has stood for longer than a heartbeat counts.

const (
	// An exclusion lasts for at least minExclusion. That doubles up to maxExclusion while the node blocks again after each return.
	minExclusion = 10 * time.Second
	maxExclusion = 5 * time.Minute
	// takeoverHolds is how long the others may be without quorum before an excluded node returns, in units of T. It covers a
	// failover with the slowest challenge for the witness.
	takeoverHolds = 6
)

// exclusion is the state of rule R17. A restarted agent begins without it, and is excluded again if it still blocks.
type exclusion struct {
	waits    map[string]timedWait
	unlinked idSet
	own      complaints
	// unfit says that a source waits for this node itself.
	unfit bool
	// impending says that a wait of this node is nearly overdue.
	impending bool
	// turn is this node's place among the choices; see Machine.turn.
	turn int
	// leaveAt is when the node excludes itself unless the complaints end. It counts only while the node has a turn.
	leaveAt time.Duration

	active bool
	// length is the minimum of the last exclusion. until is its earliest end while it is active, and then its actual end.
	length, until time.Duration
	// lastQuorum is when this node or a peer was last known to have quorum.
	lastQuorum time.Duration
}

// reviewExclusion begins or ends this node's exclusion.
func (m *Machine) reviewExclusion(now time.Duration) {
	x := &m.exclusion
	m.updateComplaints(now)
	for i := range m.v.Peers {
		if p := &m.v.Peers[i]; m.v.Acted || !p.Silent && p.Acting {
			x.lastQuorum = now
		}
	}
	if x.active {
		m.reviewReturn(now)
		return
	}
	// The two choices may leave in alternate periods, so each would notice that the other has left.
	period := max(2*m.cfg.Hold(), minPatience)
	switch turn := m.turn(); {
	case turn != x.turn:
		x.turn = turn
		x.leaveAt = now + time.Duration(turn)*period
	case turn == 0 || now < x.leaveAt:
	case m.indispensable():
		x.leaveAt += 2 * period
	default:
		m.exclude(now)
	}
}

// turn returns 1 if this node is chosen to leave, 2 if it has to leave in case the chosen one stays, and otherwise 0.
func (m *Machine) turn() int {
	first := m.blockers(nil)
	switch {
	case slices.Contains(first, m.cfg.Self):
		return 1
	case len(first) == 1 && enforced(R17OtherEnd) && slices.Equal(m.blockers(first), []model.NodeID{m.cfg.Self}):
		return 2
	}
	return 0
}

func (m *Machine) exclude(now time.Duration) {
	x := &m.exclusion
	if now-x.until > maxExclusion {
		x.length = 0
	}
	x.length = min(max(2*x.length, minExclusion), maxExclusion)
	x.until = now + x.length
	x.lastQuorum = now
	x.turn = 0
	x.active = true
	m.loseQuorum(now)
}

// reviewReturn ends the exclusion when its cause may be gone, or when the others may need this node's vote.
func (m *Machine) reviewReturn(now time.Duration) {
	x := &m.exclusion
	repaired := x.until <= now && !x.unfit
	for i := range m.v.Peers {
		if p := &m.v.Peers[i]; !p.Silent && p.Acting {
			repaired = repaired && !x.unlinked.has(int(p.ID))
		}
	}
	if repaired || m.voteNeeded(now) && enforced(R17Return) || m.v.Leaving {
		x.active = false
		x.until = now
		m.changed, m.stale = true, true
	}
}

// voteNeeded reports whether the others have been without quorum for longer than a failover takes.
func (m *Machine) voteNeeded(now time.Duration) bool {
	longerChallenge := reluctance * max(0, m.witnessWait()-m.cfg.stopDelay()) // for a distant witness (R8k)
	return now-m.exclusion.lastQuorum > takeoverHolds*m.cfg.Hold()+longerChallenge
}

func (m *Machine) complaintsOf(id model.NodeID) complaints {
	if id == m.cfg.Self {
		return m.exclusion.own
	}
	if p := m.peer(id); p != nil && !p.Silent {
		return p.complaints
	}
	return complaints{}
}

// blockers returns the members that have to leave so that the others can go on. There are none if the others would lack quorum.
// Of a broken connection, it chooses no end that is in kept.
func (m *Machine) blockers(kept []model.NodeID) []model.NodeID {
	anyWait := len(m.exclusion.own.awaited) > 0 || m.peerWaits()
	if !anyWait || !m.cfg.ExcludeBlockers || !enforced(R17) {
		return nil
	}
	members := ids(m.v.Proposal)
	awaited := slices.DeleteFunc(slices.Clone(members), func(id model.NodeID) bool {
		return !slices.ContainsFunc(members, func(by model.NodeID) bool { return m.complaintsOf(by).awaited.has(int(id)) })
	})
	if len(awaited) == 0 {
		return nil
	}
	// Both ends of a broken connection wait for each other, so the waits do not show which one is at fault.
	staying := m.fullyLinked(members, awaited, kept)
	if len(staying) == len(members) {
		staying = except(members, awaited...)
		if !m.keepsQuorum(staying) {
			staying = except(members, m.mostAwaited(members, awaited)...)
		}
	}
	if !m.keepsQuorum(staying) {
		return nil
	}
	return except(members, staying...)
}

// mostAwaited returns the nodes that the most members wait for. A blocker may itself wait for a node that it holds up.
func (m *Machine) mostAwaited(members, awaited []model.NodeID) []model.NodeID {
	waiters := map[model.NodeID]int{}
	most := 0
	for _, id := range awaited {
		for _, by := range members {
			if m.complaintsOf(by).awaited.has(int(id)) {
				waiters[id]++
			}
		}
		most = max(most, waiters[id])
	}
	return slices.DeleteFunc(slices.Clone(awaited), func(id model.NodeID) bool { return waiters[id] < most })
}

// fullyLinked drops members until all connections among the rest work, or returns nil if that would cost the quorum. It drops first the
// member with the most broken connections, then one that is awaited, then the highest id.
func (m *Machine) fullyLinked(members, awaited, kept []model.NodeID) []model.NodeID {
	var worst model.NodeID
	worstScore, intact := 0, true
	for _, id := range members {
		score := 2 * m.brokenLinks(id, members)
		if score == 0 {
			continue
		}
		intact = false
		if slices.Contains(awaited, id) {
			score++
		}
		if score >= worstScore && !slices.Contains(kept, id) && m.keepsQuorum(except(members, id)) {
			worst, worstScore = id, score
		}
	}
	switch {
	case intact:
		return members
	case worst == 0:
		return nil
	}
	return m.fullyLinked(except(members, worst), awaited, kept)
}

func (m *Machine) brokenLinks(id model.NodeID, members []model.NodeID) (count int) {
	own := m.complaintsOf(id).unlinked
	for _, other := range members {
		if own.has(int(other)) || m.complaintsOf(other).unlinked.has(int(id)) {
			count++
		}
	}
	return count
}

// keepsQuorum reports whether these nodes could have quorum alone. It does not count on a node that is shutting down.
func (m *Machine) keepsQuorum(set []model.NodeID) bool {
	set = slices.DeleteFunc(slices.Clone(set), m.leaving)
	// A record that this node has made and cannot store is known to no other node (R12).
	records := slices.DeleteFunc(m.binding(set), func(r *quorum.Record) bool {
		unannounced := r.Coordinator == m.cfg.Self && r.Equal(m.p.Tentative) && !r.Equal(m.durable().Tentative)
		return unannounced && !slices.Contains(set, m.cfg.Self)
	})
	return m.quorateUnder(records, set, 0) || slices.ContainsFunc(set, m.reachesWitness) && m.quorateUnder(records, set, m.a.witness)
}

func except(set []model.NodeID, dropped ...model.NodeID) []model.NodeID {
	return slices.DeleteFunc(slices.Clone(set), func(id model.NodeID) bool { return slices.Contains(dropped, id) })
}
