package snapshot

import (
	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/version"
)

// EpochsPerView is by how much a session's epochs rise with each view since a group's last assignment (J4).
const EpochsPerView = 512

// ViewForEpochs returns the view up to which the steps of J4 are counted. The view of the assignment has a step of its own, or a session
// in it would get the same epochs as one in the next view. Agents below level 3 count without that step, and all must count alike.
func ViewForEpochs(c *v1alpha1.Cluster, view uint64) uint64 {
	if c != nil && c.Status.FunctionalLevel >= version.Level3 {
		return view + 1
	}
	return view
}

// skipLostEpochs raises the epoch floors above all epochs that a lost journal may have used in earlier views (J5). They stay half
// a step below those of a session in the present view, which the manager must not outrank (J14).
func skipLostEpochs(s *model.Snapshot, c *v1alpha1.Cluster) {
	for i := range s.Groups {
		g := &s.Groups[i]
		if g.Assignment.View.Number >= s.View.ID.Number {
			continue
		}
		views := min(max(1, model.ViewsBetween(g.Assignment.View.Number, ViewForEpochs(c, s.View.ID.Number))), uint64(model.MaxEpoch))
		if floor := uint64(g.Assignment.Epoch) + views*EpochsPerView - EpochsPerView/2; floor < uint64(model.MaxEpoch) {
			g.EpochFloor = max(g.EpochFloor, model.Epoch(floor))
		}
	}
}
