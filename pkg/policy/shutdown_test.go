package policy_test

import (
	"testing"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/policy"
	"github.com/quorate/quorate/pkg/policy/polictest"
)

func TestPlannedRebootIsNotAFailure(t *testing.T) {
	for lastShutdown, failed := range map[model.Generation]bool{0: true, 2: true, 4: false} {
		s, now := polictest.Nowhere(1, 1)
		n := &s.Nodes[0]
		n.Generation, s.View.Members[0].Generation, n.LastShutdown = 6, 6, lastShutdown
		s.Groups[0].PossibleOwners = []string{n.Name}
		s.Groups[0].Assignment = model.Assignment{Node: n.Name, ID: n.ID, Generation: 4, Epoch: 1}
		decisions := policy.Plan(s, now).Decisions
		if len(decisions) != 1 || (decisions[0].Failure != nil) != failed {
			t.Errorf("last planned shutdown in generation %d: %+v", lastShutdown, decisions)
		}
	}
}
