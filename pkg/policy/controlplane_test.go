package policy_test

import (
	"testing"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/policy"
	"github.com/quorate/quorate/pkg/policy/polictest"
)

func TestControlPlaneStartsOnARestrictedNode(t *testing.T) {
	for name, c := range map[string]struct {
		restrict func(*model.Snapshot)
		starts   bool
	}{
		"drained":             {func(s *model.Snapshot) { s.Nodes[0].Availability = model.Drained }, true},
		"paused":              {func(s *model.Snapshot) { s.Nodes[0].Availability = model.Paused }, true},
		"also quarantined":    {func(s *model.Snapshot) { s.Nodes[0].Quarantined, s.Nodes[0].Maintenance = true, true }, true},
		"node maintenance":    {func(s *model.Snapshot) { s.Nodes[0].Maintenance = true }, true},
		"cluster maintenance": {func(s *model.Snapshot) { s.Cluster.Maintenance = true }, true},
		"unusable new disk":   {func(s *model.Snapshot) { s.Groups[0].Promotable, s.Groups[1].Promotable = true, true }, true},
		"shutting down":       {func(s *model.Snapshot) { s.Nodes[0].Availability, s.Nodes[0].ShuttingDown = model.Drained, true }, false},
		"no quorum":           {func(s *model.Snapshot) { s.View.Quorate = false }, false},
		"cannot record":       {func(s *model.Snapshot) { s.Nodes[0].CannotRecord = true }, false},
	} {
		s, now := polictest.Nowhere(2, 2)
		for i := range s.Groups {
			s.Groups[i].PossibleOwners = []string{s.Nodes[0].Name}
		}
		s.Groups[0].ControlPlane = true
		c.restrict(s)
		decisions := policy.Plan(s, now).Decisions
		onlyItStarts := len(decisions) == 1 && decisions[0].Group == s.Groups[0].Key && decisions[0].Assignment.Node == s.Nodes[0].Name
		if c.starts && !onlyItStarts || !c.starts && len(decisions) > 0 {
			t.Errorf("%s: %+v", name, decisions)
		}
	}
}
