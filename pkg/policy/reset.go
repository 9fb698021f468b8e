package policy

import (
	"slices"

	"github.com/quorate/quorate/pkg/model"
)

// A pending reset is no filter (O67). The stuck resource may still stop, so the node is better than none.

func anyResetPending(p *planner, _ *groupState, _ *search) bool { return p.resetPending }

// dueForReset ranks a node with a pending reset last.
func dueForReset(_ *planner, _ *groupState, n *nodeState, _ *search) int64 {
	if n.ResetPending {
		return 1
	}
	return 0
}

// avoidsReset reports whether the group should leave its owner before the reset. A group that asks for a failover
// gets one instead, which records the failure.
func (p *planner) avoidsReset(g *groupState) bool {
	if !p.nodes[g.owner].ResetPending {
		return false
	}
	return p.failureOf(g) == nil || !g.FailedSince.IsZero()
}

// servedWithout reports whether the node is due for a reset, and a member serves on a node that will keep it.
func (b *membership) servedWithout(n *nodeState) bool {
	if !n.ResetPending {
		return false
	}
	for i := range b.g.Members {
		m, at := &b.g.Members[i], &b.p.nodes[b.g.seats[i]]
		stays := !m.Withdrawn && !at.ResetPending && b.p.refusedBy(keepFilters, b.g, at) == ""
		if stays && b.p.alive(m.Owner()) && serving(b.g, m) {
			return true
		}
	}
	return false
}

// hasBetterThan reports whether the node is due for a reset, and the group does not need a new member there.
func (b *membership) hasBetterThan(n *nodeState) bool {
	if !n.ResetPending {
		return false
	}
	better := func(o nodeState) bool { return !o.ResetPending && b.p.mayTake(b.g, &o) }
	return b.servedWithout(n) || slices.ContainsFunc(b.p.nodes, better)
}

// resetRefusal explains why no running group is moved to the node.
func resetRefusal(n *nodeState) (model.Reason, string) {
	return model.ReasonResetPending, n.Name + " is due for a reset (ResetPending)"
}
