package policy

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/pkg/model"
)

// A quarantine protects no data, so it keeps no group down that has no other node (A43).

// onlyQuarantined reports whether nothing but its quarantine keeps the node from taking the group.
func (p *planner) onlyQuarantined(g *groupState, n *nodeState) bool {
	if !n.Quarantined || n.ghost {
		return false
	}
	reasons, _ := p.refusals(g, n)
	return slices.Equal(reasons, []model.Reason{model.ReasonNodeQuarantined})
}

// despiteQuarantine returns such a node, or nil. It skips the node with the index except.
func (p *planner) despiteQuarantine(g *groupState, except int) *nodeState {
	for i := range p.nodes {
		if n := &p.nodes[i]; i != except && p.onlyQuarantined(g, n) {
			return n
		}
	}
	return nil
}

// orRestricted returns the best eligible node, or a restricted one if the group could not serve otherwise.
func (p *planner) orRestricted(g *groupState, s search, best *nodeState, found Candidates) *nodeState {
	failedOn := -1
	if s.occasion == resourceFailed {
		failedOn = s.from
	}
	switch {
	case best == nil:
		return cmp.Or(p.despiteQuarantine(g, failedOn), p.despiteQuarantine(g, -1), p.lastResort(g))
	case best.index == failedOn && len(found.eligible) == 1:
		return cmp.Or(p.despiteQuarantine(g, failedOn), best)
	}
	return best
}

// needsQuarantined reports whether the group would have no member without this quarantined node.
func (b *membership) needsQuarantined(n *nodeState) bool {
	if !b.p.onlyQuarantined(b.g, n) || b.present() {
		return false
	}
	lives := func(m model.GroupMember) bool { return !m.Withdrawn && b.p.alive(m.Owner()) }
	eligible := func(o nodeState) bool { return b.p.mayTake(b.g, &o) }
	return !slices.ContainsFunc(b.g.Members, lives) && !slices.ContainsFunc(b.p.nodes, eligible)
}
