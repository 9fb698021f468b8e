package state

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// LiveView returns the host's view in the form in which a reporter publishes it. The host must have quorum. connected
// decides which members count as reaching the API server.
func LiveView(s *Snapshot, connected func(model.NodeID) bool) *v1alpha1.AgentView {
	view := &v1alpha1.AgentView{
		ID: snapshot.APIViewID(s.View.ID), Quorate: true, InstalledAt: &metav1.MicroTime{Time: s.Installed},
		WitnessHeld: s.Witness.Holder != 0, WitnessHolder: int32(s.Witness.Holder),
	}
	for _, m := range s.View.Members {
		member := v1alpha1.AgentViewMember{ID: int32(m.ID), Generation: int64(m.Generation), ReachesAPI: connected(m.ID)}
		view.Members = append(view.Members, member)
	}
	return view
}
