package policy

import (
	"slices"

	"github.com/quorate/quorate/pkg/model"
)

// runStep handles the groups of stepPlace, stepLeave or stepFailback in order of priority. Affinity changes that order: leaders
// come before their followers, and a leader's followers come right after it unless they have a lower priority.
func (p *planner) runStep(s step) {
	for _, i := range p.todo[s] {
		p.handleWithFollowers(&p.groups[i])
	}
}

// followStep gives the remaining followers their turn. Triage found nothing to do for them, but their leaders may have moved since.
func (p *planner) followStep() {
	for _, i := range p.followers {
		p.handle(&p.groups[i])
	}
}

func (p *planner) handleWithFollowers(g *groupState) {
	p.handle(g)
	for _, f := range p.retinueOf(g) {
		if f.Priority >= g.Priority {
			p.handle(f)
		}
	}
}

// handle decides about a group once, after its leaders. The mark also ends the walk through a cycle of affinities.
func (p *planner) handle(g *groupState) {
	if g.handled {
		return
	}
	g.handled = true
	for _, l := range g.leaders() {
		if p.comesFirst(&l, g) {
			p.handle(l.group)
		}
	}
	if hasLeaders(p, g) && slices.Contains([]step{stepNone, stepLeave, stepFailback, stepSettle}, g.step) {
		if g.step = p.stepOf(g); p.heldBack(g, g.step) {
			return
		}
	}
	switch {
	case g.decided: // preemption has displaced it
	case g.step == stepPlace:
		p.place(g)
	case g.step == stepLeave:
		p.leave(g)
	case g.step == stepFailback:
		p.failback(g)
		p.settleLater(g)
	case g.step == stepSettle:
		p.settleLater(g)
	}
}

// comesFirst reports whether the leader is decided before its follower. One that has not inherited the follower's priority waits
// for its own turn: it would otherwise take capacity that a more important group then preempts, over and over.
func (p *planner) comesFirst(l *leader, g *groupState) bool {
	if l.group == nil || l.Instance {
		return false // instances do not depend on decisions
	}
	return p.weight(l.group) >= p.weight(g) && (l.Required || !slices.Contains(p.retinueOf(g), l.group))
}

// mustLeave says why the group should not stay on its living owner, or "".
func (p *planner) mustLeave(g *groupState) model.Reason {
	owner := &p.nodes[g.owner]
	switch reason := p.refusedBy(keepFilters, g, owner); {
	case reason == model.ReasonNodeDrained:
		return model.ReasonDrain
	case reason == "" && g.links != nil && affinityUnmet(p, g, owner):
		return model.ReasonAffinity
	case reason == "" && p.avoidsReset(g):
		return model.ReasonResetPending
	default:
		return reason
	}
}

// noteCannotLeave says why a group stays on a node that it should leave.
func (p *planner) noteCannotLeave(g *groupState, reason model.Reason, candidates Candidates) {
	owner := &p.nodes[g.owner]
	if reason != model.ReasonAffinity {
		_, message := nobody(candidates)
		p.note(g.Key, model.ReasonNoCandidate, "the group must leave "+owner.Name+", but "+message)
		return
	}
	message := "the group stays on " + owner.Name + " without its required affinity: " + absentLeaders(p, g, owner)
	var obstacles []string
	for _, c := range candidates.others {
		if !affinityUnmet(p, g, &p.nodes[p.byName[c.Node]]) {
			obstacles = append(obstacles, c.Message)
		}
	}
	if len(obstacles) > 0 {
		message += ", but " + few(obstacles, "; ")
	}
	p.note(g.Key, model.ReasonAffinityUnmet, message)
}

// leftBehind warns that some followers cannot join the group on the node. It is empty if all can.
func (p *planner) leftBehind(g *groupState, n *nodeState) string {
	if p.stranded(g, n) == 0 {
		return ""
	}
	return "not all groups that require affinity with this one can follow it to " + n.Name + "; those stay where they are"
}
