package autonomy

import (
	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/replica"
)

// startAboveFloors raises the session's first epochs of the groups for which an epoch above the assignment is known. A manager
// that has not noticed the session continues from that epoch, and its assignments must stay below the session's (J14).
func (l *lead) startAboveFloors(c *replica.Copy, view uint64) {
	floors := map[string]int64{}
	note := func(agent *v1alpha1.AgentStatus) {
		if agent == nil {
			return
		}
		for i := range agent.Groups {
			g := &agent.Groups[i]
			floors[g.UID] = max(floors[g.UID], g.Epoch, g.Released, g.Floor)
		}
	}
	for _, n := range c.Nodes {
		note(n.Status.Agent)
	}
	for _, o := range l.members {
		if o.report != nil {
			note(o.report.Agent)
		}
	}
	for _, g := range c.Groups {
		uid := g.Identity()
		if floor := min(max(floors[uid], g.Status.EpochFloor), int64(model.MaxEpoch)); floor > replica.EpochOf(g) {
			l.starts[uid] = max(l.starts[uid], startAbove(floor, g, view))
		}
	}
}
