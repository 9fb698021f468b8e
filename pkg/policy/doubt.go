package policy

import (
	"slices"

	"github.com/quorate/quorate/pkg/model"
)

// heldBack reports whether the step must wait for members that have not answered the roll call (O24). Any of them may be
// running the group under an assignment that a restore has erased.
func (p *planner) heldBack(g *groupState, s step) bool {
	if g.Doubt == nil || g.Doubt.Awaited == "" || !enforced(RuleRollCall) {
		return false
	}
	// Every new leader doubts all groups for a moment. A note on the healthy ones would rewrite their statuses twice.
	if s == stepPlace || s == stepLeave || s == stepStop && (g.owner >= 0 || len(g.Members) > 0) {
		p.note(g.Key, model.ReasonWaitingForReports, "waiting for "+g.Doubt.Awaited+" to report to the leading manager, which must rule "+
			"out a restored API server; connect that agent to the API server, or shut its host down")
	}
	return true
}

// addAbsent adds the nodes that left the view without answering the roll call to the group's former owners (O25).
func (p *planner) addAbsent(g *model.Group, list []model.Owner) []model.Owner {
	if g.Doubt == nil || !enforced(RuleAbsent) {
		return list
	}
	for _, m := range g.Doubt.Absent {
		i, known := p.byID[m.ID]
		if !known || p.nodes[i].member || p.nodes[i].ghost {
			continue
		}
		n := &p.nodes[i]
		generation := max(n.Generation, m.Generation)
		if !slices.ContainsFunc(list, func(o model.Owner) bool { return o.ID == n.ID && o.Generation >= generation }) {
			list = append(list, model.Owner{Node: n.Name, ID: n.ID, Generation: generation, Epoch: knownEpoch(g)})
		}
	}
	return list
}

// adopted reports whether the group is where an agent was found running it (O6). The restore has erased the reason why it went
// there, which may have been an operator's move, so failback treats it as one (O26).
func adopted(g *groupState) bool {
	return g.Assignment.Reason == model.ReasonAdopted && enforced(RuleAdoptedStays)
}
