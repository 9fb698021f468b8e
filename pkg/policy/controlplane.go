package policy

import (
	"slices"

	"github.com/quorate/quorate/pkg/model"
)

// liftedThroughAPI are the restrictions on a node that an operator lifts through the API server. None of them protects data.
var liftedThroughAPI = []model.Reason{model.ReasonNodeDrained, model.ReasonNodePaused, model.ReasonMaintenance, model.ReasonNodeQuarantined}

// aboutNewDisk are the refusals that a requested ReplicatedDisk can cause. A pinned server needs no disk, and only it can withdraw the request.
// The agent still refuses to promote an instance that is not fit (O42).
var aboutNewDisk = []model.Reason{model.ReasonNotPromotable, model.ReasonMissingTool}

// lastResort returns a node for a control plane that has no eligible one, or nil. Without it, draining and rebooting the control
// plane's only host would leave no API server through which to resume that host.
func (p *planner) lastResort(g *groupState) *nodeState {
	if !g.ControlPlane {
		return nil
	}
	waived := liftedThroughAPI
	if pinnedControlPlane(g) {
		waived = slices.Concat(waived, aboutNewDisk)
	}
	for i := range p.nodes {
		n := &p.nodes[i]
		reasons, _ := p.refusals(g, n)
		unfit := slices.ContainsFunc(reasons, func(r model.Reason) bool { return !slices.Contains(waived, r) })
		if !unfit && !n.ghost && !n.ShuttingDown {
			return n
		}
	}
	return nil
}

func (p *planner) hasControlPlane() bool {
	return slices.ContainsFunc(p.s.Groups, func(g model.Group) bool { return g.ControlPlane })
}

func pinnedControlPlane(g *groupState) bool { return g.ControlPlane && len(g.PossibleOwners) == 1 }
