package policy

import (
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

// Placeable counts how many of the groups, given by UID, the view could run without some of its members. It is an
// estimate for weighing an exclusion (R17), and assumes that a group's affinity can be met.
func Placeable(s *model.Snapshot, groups map[string]bool, without []model.NodeID) (count int) {
	if s.View == nil {
		return 0
	}
	p := newPlanner(s, time.Time{})
	p.indexNodes()
	p.indexGroups()
	p.countPlaces()
	for i := range p.groups {
		g := &p.groups[i]
		if !groups[g.UID] || !p.wouldPlace(g) {
			continue
		}
		for j := range p.nodes {
			if n := &p.nodes[j]; !slices.Contains(without, n.ID) && p.couldRun(g, n) {
				p.occupy(g, j)
				count++
				break
			}
		}
	}
	return count
}

// wouldPlace reports whether policy looks for a node for the group once it has none.
func (p *planner) wouldPlace(g *groupState) bool {
	awaitsProvider := g.owner < 0 && p.missingProvider(g) != ""
	return g.Invalid == "" && startsByItself(g) && !awaitsProvider && !p.frozen(g)
}

func (p *planner) couldRun(g *groupState, n *nodeState) bool {
	if n.index == g.owner && p.ownerLives(g) {
		return p.failedReport(g) == nil
	}
	waived := []model.Reason{model.ReasonAffinityUnmet}
	if g.ControlPlane {
		waived = append(waived, liftedThroughAPI...)
	}
	if pinnedControlPlane(g) {
		waived = append(waived, aboutNewDisk...)
	}
	reasons, _ := p.refusals(g, n)
	return !slices.ContainsFunc(reasons, func(r model.Reason) bool { return !slices.Contains(waived, r) })
}
