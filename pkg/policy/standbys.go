package policy

import (
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

// Standbys returns, for each group that has an owner, its other possible owners as candidates for a failover, the best
// first. Each group is judged alone, as if no other needed room at the same time. It returns nil without quorum.
func Standbys(s *model.Snapshot, now time.Time) map[model.GroupKey][]Candidate {
	if s.View == nil || !s.View.Quorate {
		return nil
	}
	p := newPlanner(s, now)
	p.indexNodes()
	p.indexGroups()
	p.countPlaces()
	all := map[model.GroupKey][]Candidate{}
	for i := range p.groups {
		g := &p.groups[i]
		if g.owner < 0 || g.Mode == model.ModeLoadBalanced {
			continue
		}
		_, found := p.find(g, search{occasion: nodeFailed, from: g.owner, exclude: -1})
		all[g.Key] = slices.DeleteFunc(found.All(), func(c Candidate) bool {
			return c.Node == g.Assignment.Node || slices.Contains(c.Reasons, model.ReasonNotPossibleOwner)
		})
	}
	return all
}
