package policy

import (
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

// A planned move must not stop a group that would have kept running without it. A restriction on a node keeps new
// groups away, so it does not apply to a group that was there, or on its way there, before its target became ineligible.

// moveRetry is how long a drain or failback waits before it tries a node again that a move has failed to reach.
const moveRetry = 30 * time.Second

// origin returns the node from which an unfinished planned move has taken the group. It is nil if the group would have
// stopped there anyway: the node has left the view, has restarted, or is drained by force.
func (p *planner) origin(g *groupState) *nodeState {
	a := &g.Assignment
	if g.owner >= 0 || a.Target == "" || a.Reason == model.ReasonResourceFailed {
		return nil
	}
	for _, o := range slices.Backward(a.Unproven) {
		if o.Node == a.Target || !p.alive(o) {
			continue
		}
		if i, exists := p.byID[o.ID]; exists && !forcedFrom(g, &p.nodes[i]) {
			return &p.nodes[i]
		}
		break
	}
	return nil
}

// mayReturn reports whether the group may stay on, or return to, the node that its move began from. The reasons that
// would not have stopped the group there do not count, unless they protect data or another group.
func (p *planner) mayReturn(g *groupState, origin *nodeState) bool {
	waived := []model.Reason{model.ReasonNodeIncompatible, model.ReasonAffinityUnmet}
	if !origin.open && g.Assignment.Reason != model.ReasonPreempted {
		waived = append(waived, model.ReasonInsufficientCapacity) // no other group can have taken its room
	}
	return p.onlyRestricted(g, origin, waived...)
}

// restrictedTarget returns the target of the group's move if it is at most restricted, or nil.
func (p *planner) restrictedTarget(g *groupState) *nodeState {
	i, exists := p.byName[g.Assignment.Target]
	if !exists {
		return nil
	}
	target := &p.nodes[i]
	if rebooted := target.JoinedAt.After(g.Assignment.Time); rebooted || !p.onlyRestricted(g, target) {
		return nil
	}
	return target
}

// onlyRestricted reports whether the node could run the group but for a pause, a quarantine, a drain without force, or
// the other reasons given.
func (p *planner) onlyRestricted(g *groupState, n *nodeState, others ...model.Reason) bool {
	waived := append([]model.Reason{model.ReasonNodePaused, model.ReasonNodeQuarantined, model.ReasonNodeDrained}, others...)
	reasons, _ := p.refusals(g, n)
	refused := slices.ContainsFunc(reasons, func(r model.Reason) bool { return !slices.Contains(waived, r) })
	return !refused && !forcedFrom(g, n)
}

// finishesAnyway reports whether a hand-over continues although its successor is restricted now. The successor may
// already run the group, and a cancellation would stop it again with no better node to go to.
func (p *planner) finishesAnyway(g *groupState) bool {
	return p.restrictedTarget(g) != nil && !p.anyEligible(g)
}

// strandsGroup reports whether completing a hand-over would leave the group down on its successor, while it can still
// return. Once the group is assigned there, only an eligible node could take it.
func (p *planner) strandsGroup(g *groupState, successor *nodeState) bool {
	started := slices.ContainsFunc(g.Reports, func(r model.OwnerReport) bool { return startedBySuccessor(g.Group, &r) })
	cannotStart := successor.Maintenance || notPossibleOwner(p, g, successor) || diskHidden(p, g, successor) ||
		cannotRecord(p, g, successor) || toolMissing(p, g, successor) || imageMissing(p, g, successor)
	staysDown := cannotStart && !started || forcedFrom(g, successor)
	// A cancellation needs the successor's answer, and would stop a guest that has arrived (O71).
	if !staysDown || !successor.Connected || g.MovesLive || p.anyEligible(g) {
		return false
	}
	origin := p.origin(g)
	return origin != nil && p.mayReturn(g, origin)
}

func (p *planner) anyEligible(g *groupState) bool {
	return slices.ContainsFunc(p.nodes, func(n nodeState) bool { return p.mayTake(g, &n) })
}

// resumeMove places a released group for which no node is eligible: back on its origin, or else on its target. It
// reports whether it found such a node.
func (p *planner) resumeMove(g *groupState, d Decision) bool {
	origin := p.origin(g)
	if origin == nil || p.leaderMoves(g) {
		return false
	}
	n := p.restrictedTarget(g)
	if p.mayReturn(g, origin) && (n == nil || !affinityUnmet(p, g, origin)) {
		n = origin
	}
	if n == nil {
		return false
	}
	a, ok := p.assignment(g, n, d.Reason)
	if !ok {
		return true
	}

	target := g.Assignment.Target
	outcome := &MoveOutcome{Target: n.Name, Outcome: MoveDone}
	d.Note = "no node is eligible any more, so the group finishes its move to " + target
	if n == origin {
		d.Note = target + " is no longer eligible for the group, and neither is another node; the group returns to " + n.Name
		d.Placed = p.displaced(g)
		outcome.Outcome = MoveDiverted
		outcome.Message = d.Note
		// A target that still takes groups may refuse this one only while it moves. The move would then repeat for ever.
		if i, exists := p.byName[target]; exists && p.nodes[i].open {
			outcome.Target = target
		}
	}
	if g.Move == nil { // an outcome would also use up a newer request
		d.Move = outcome
	}
	d.Kind, d.Assignment = Assign, a
	p.decide(g, d)
	return true
}

// leaderMoves reports whether a group that this one must run with has not arrived yet. Its node decides where this one
// belongs.
func (p *planner) leaderMoves(g *groupState) bool {
	return slices.ContainsFunc(g.leaders(), func(l leader) bool {
		return l.Required && !l.Instance && l.group != nil && p.stopReason(l.group) == "" && p.origin(l.group) != nil
	})
}

// remembersOrigin reports whether the origin must stay among the assignment's former owners, although it has released
// the group. Nothing else records in which of its lives the node ran the group.
func (p *planner) remembersOrigin(g *groupState) bool {
	origin := p.origin(g)
	return origin != nil && !notPossibleOwner(p, g, origin)
}

// retryTime is when the group may try the node again after a failed move. It is zero if the group need not wait.
func retryTime(g *groupState, n *nodeState) time.Time {
	if n.Name != g.FailedTarget {
		return time.Time{}
	}
	return g.Assignment.Time.Add(moveRetry)
}

// nextTarget returns the node that a drain tries: after a failed move the next one in the ranking, so that one broken
// node does not hold the drain up. When none is left, the drain waits and nextTarget returns nil. It then starts again
// with the best node.
func (p *planner) nextTarget(g *groupState, best *nodeState, found Candidates) *nodeState {
	failed := slices.IndexFunc(found.eligible, func(i uint16) bool { return p.nodes[i].Name == g.FailedTarget })
	if failed < 0 {
		return best
	}
	for _, i := range found.eligible[failed+1:] {
		if _, why := blockedByHolder(g, &p.nodes[i]); why == "" {
			return &p.nodes[i]
		}
	}

	owner := &p.nodes[g.owner]
	due := retryTime(g, &p.nodes[found.eligible[failed]])
	if owner.ShuttingDown || !due.After(p.now) {
		return best
	}
	p.lookAgain(due)
	why := "the group must leave " + owner.Name + ", but its move to " + g.FailedTarget + " has failed"
	p.note(g.Key, model.ReasonNoCandidate, why+"; the next attempt follows after "+moveRetry.String())
	return nil
}
