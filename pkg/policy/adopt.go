package policy

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/pkg/model"
)

// epochsUnknown says that an agent knows more of the group's epochs than its assignment does, in a way that must be answered.
func (p *planner) epochsUnknown(g *groupState) bool {
	return p.unknownRunner(g) != nil || p.staleOwner(g)
}

// unknownRunner returns the report of the node that runs the group at an epoch that the assignment does not know, or nil: the
// highest epoch, then the lowest id. A node that has begun a newer life since does not count: what it ran is gone (O3).
func (p *planner) unknownRunner(g *groupState) *model.OwnerReport {
	var best *model.OwnerReport
	for i := range g.Reports {
		r := &g.Reports[i]
		if !stranger(g.Group, r) || p.proven(g.Group, ownerOf(r)) {
			continue
		}
		if best == nil || r.Running > best.Running || (r.Running == best.Running && r.ID < best.ID) {
			best = r
		}
	}
	return best
}

// staleOwner says that the owner found an epoch above its own, on a disk or in its memory: it cannot go on with its own (O20). So it is
// with a group that has got a resource which another group had at a higher epoch (O7).
func (p *planner) staleOwner(g *groupState) bool {
	if g.owner < 0 || !p.ownerLives(g) {
		return false
	}
	if g.EpochElsewhere >= g.Assignment.Epoch {
		return true // an equal epoch is not above the other group's
	}
	if g.NewlyDeparted != "" {
		return true // so that the owner refuses a restored backup that gives the resource back (O47)
	}
	if outranked(g, g.Assignment.Node) && p.ownerRuns(g) {
		return true
	}
	for i := range g.Reports {
		r := &g.Reports[i]
		// Withdrawals have epochs of their own: who has released the group at this one will not run it at the same.
		gone := r.Running == 0 && r.Released == g.Assignment.Epoch
		if r.ID == g.Assignment.ID && r.Generation == g.Assignment.Generation && (gone || max(r.Floor, r.Released) > g.Assignment.Epoch) {
			return true
		}
	}
	return false
}

// outranked reports whether the node needs a higher epoch to replace a resource's status, as after a late write for a deleted group
// of the same name (O7). Callers raise only a node that runs the group, so that a status alone never starts anything.
func outranked(g *groupState, node string) bool {
	return enforced(RuleOutranked) && slices.Contains(g.Outranked, node)
}

// adoptStep answers what agents report that the API does not know, as after the restore of an older backup: whoever runs the group
// at the highest epoch keeps it, at a higher one, without a restart (O6).
func (p *planner) adoptStep() {
	for _, i := range p.todo[stepAdopt] {
		g := &p.groups[i]
		r := p.unknownRunner(g)
		if r == nil && g.Namesake != "" && !p.ownerRuns(g) {
			p.waits(g, model.ReasonWaitingForStop, namesakeText(g)) // a higher epoch would let the owner start
			continue
		}
		if r == nil {
			p.raiseEpoch(g, whyStale(g))
			continue
		}
		node, known := p.byID[r.ID]
		runnerLives := known && p.alive(ownerOf(r))
		ownerLives := g.owner >= 0 && p.ownerLives(g)
		switch {
		case r.Running == g.Assignment.Epoch && ownerLives && p.ownerRuns(g):
			p.raiseEpoch(g, fmt.Sprintf("%s runs the group at the same epoch %d", r.Node, r.Running))
		case runnerLives && declined(g.Group, r):
			p.keepWithOwner(g, &p.nodes[node])
		case runnerLives:
			p.adopt(g, &p.nodes[node], r)
		case ownerLives:
			p.raiseEpoch(g, fmt.Sprintf("%s, which is down, ran the group at epoch %d", r.Node, r.Running))
		default:
			p.recordLost(g, r)
		}
	}
}

// whyStale explains the raise of a stale owner's epoch.
func whyStale(g *groupState) string {
	a := &g.Assignment
	switch {
	case g.EpochElsewhere >= a.Epoch:
		return fmt.Sprintf("a resource that was moved here had epoch %d in its old group", g.EpochElsewhere)
	case g.NewlyDeparted != "":
		return "resource " + g.NewlyDeparted + " has moved to another group"
	case outranked(g, a.Node):
		return fmt.Sprintf("%s cannot replace a resource's status at epoch %d", a.Node, a.Epoch)
	}
	return fmt.Sprintf("%s reported an epoch above %d", a.Node, a.Epoch)
}

func (p *planner) ownerRuns(g *groupState) bool {
	for i := range g.Reports {
		r := &g.Reports[i]
		if r.ID == g.Assignment.ID && r.Generation == g.Assignment.Generation {
			return r.Running == g.Assignment.Epoch
		}
	}
	return false
}

func (p *planner) adopt(g *groupState, n *nodeState, r *model.OwnerReport) {
	a, ok := p.assignment(g, n, model.ReasonAdopted)
	if !ok {
		return
	}
	p.decide(g, Decision{
		Kind: Assign, Reason: a.Reason, Assignment: a, From: g.Assignment.Node,
		Note: fmt.Sprintf("%s runs the group at epoch %d, which was not recorded in the API; it remains the owner", n.Name, r.Running),
	})
}

// raiseEpoch gives the group to its owner once more, above everything that is known.
func (p *planner) raiseEpoch(g *groupState, why string) {
	a, ok := p.assignment(g, &p.nodes[g.owner], model.ReasonEpochRaised)
	if !ok {
		return
	}
	p.decide(g, Decision{Kind: Assign, Reason: a.Reason, Assignment: a, From: g.Assignment.Node, Note: why})
}

// recordLost writes down that a node that is gone ran the group, so that whoever gets it next asks for proof of it (O2).
func (p *planner) recordLost(g *groupState, r *model.OwnerReport) {
	a, ok := p.withdrawal(g, nil, model.ReasonAdopted)
	if !ok {
		return
	}
	a.Target = g.Assignment.Target
	p.decide(g, Decision{
		Kind: Withdraw, Reason: a.Reason, Assignment: a, From: g.Assignment.Node, Unplanned: true,
		Note: fmt.Sprintf("%s, which is down, ran the group at epoch %d, which was not recorded in the API", r.Node, r.Running),
	})
}
