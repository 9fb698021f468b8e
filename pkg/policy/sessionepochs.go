package policy

import "github.com/quorate/quorate/pkg/model"

// lastEpoch returns the highest epoch of the group that may be in use. A known epoch far above the assignment's comes from a
// session of the agents. The manager has not seen that session's journal, so it skips every epoch that the session may use (J14).
func (p *planner) lastEpoch(g *model.Group) model.Epoch {
	known := knownEpoch(g)
	if p.s.Autonomous || !enforced(RuleApart) || known <= g.Assignment.Epoch+model.SessionEpochs || known >= model.MaxEpoch-2*model.SessionEpochs {
		return known
	}
	return known + model.SessionEpochs
}
