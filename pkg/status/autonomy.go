package status

import (
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// autonomyCondition sets AutonomyReady from the problems that the members report. Without autonomy it removes the condition.
func autonomyCondition(st *v1alpha1.ClusterStatus, o *snapshot.Objects, now time.Time) {
	if o.Cluster.Spec.Autonomy != v1alpha1.AutonomyEnabled {
		meta.RemoveStatusCondition(&st.Conditions, v1alpha1.ClusterConditionAutonomyReady)
		return
	}
	set, view := conditionSet{list: &st.Conditions, generation: o.Cluster.Generation, now: now}, o.View()
	if view == nil {
		set.set(v1alpha1.ClusterConditionAutonomyReady, metav1.ConditionUnknown, v1alpha1.ReasonUnknown, "no node reports quorum")
		return
	}
	for _, problem := range []struct{ reason, effect string }{
		{v1alpha1.ProblemMeshBlocked, "agents cannot connect to each other over TCP, so failovers depend on the control plane"},
		{v1alpha1.ProblemJournalPending, "the agents' decisions are not being written to the API server"},
	} {
		var nodes []string
		for _, n := range o.Nodes {
			if view.Has(model.NodeID(n.Status.ID)) && snapshot.HasProblem(n.Status.Agent, problem.reason) {
				nodes = append(nodes, n.Name)
			}
		}
		if len(nodes) > 0 {
			slices.Sort(nodes)
			message := problem.effect + "; reported by " + strings.Join(nodes, ", ")
			set.set(v1alpha1.ClusterConditionAutonomyReady, metav1.ConditionFalse, problem.reason, message)
			return
		}
	}
	set.set(v1alpha1.ClusterConditionAutonomyReady, metav1.ConditionTrue, v1alpha1.ReasonReady, "the agents can fail groups over without the control plane")
}
