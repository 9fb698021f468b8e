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
	p := survey(s)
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

// Obstacles has the reasons for which each node, by name, could not take a group over.
type Obstacles map[string][]model.Reason

// PromotionObstacles returns the obstacles of every promotable group, apart from the state of its instances. Like
// Placeable, it assumes that a group's affinity can be met.
func PromotionObstacles(s *model.Snapshot) map[model.GroupKey]Obstacles {
	if s.View == nil {
		return nil
	}
	p := survey(s)
	waived := func(r model.Reason) bool {
		return r == model.ReasonNotPromotable || r == model.ReasonInsufficientCapacity && s.Cluster.Preempt
	}
	all := map[model.GroupKey]Obstacles{}
	for i := range p.groups {
		g := &p.groups[i]
		if !g.Promotable {
			continue
		}
		all[g.Key] = Obstacles{}
		for j := range p.nodes {
			all[g.Key][p.nodes[j].Name] = slices.DeleteFunc(p.obstacles(g, &p.nodes[j]), waived)
		}
	}
	return all
}

// survey returns a planner that knows where every group is, and decides nothing. The snapshot must have a view.
func survey(s *model.Snapshot) *planner {
	p := newPlanner(s, time.Time{})
	p.indexNodes()
	p.indexGroups()
	p.countPlaces()
	return p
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
	return len(p.obstacles(g, n)) == 0
}

// obstacles returns the refusals that would keep the group from the node if its owner failed.
func (p *planner) obstacles(g *groupState, n *nodeState) []model.Reason {
	waived := []model.Reason{model.ReasonAffinityUnmet}
	if g.ControlPlane {
		waived = append(waived, liftedThroughAPI...)
	}
	if pinnedControlPlane(g) {
		waived = append(waived, aboutNewDisk...)
	}
	reasons, _ := p.refusals(g, n)
	return slices.DeleteFunc(reasons, func(r model.Reason) bool { return slices.Contains(waived, r) })
}
