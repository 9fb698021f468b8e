package status

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestAutonomyCondition(t *testing.T) {
	member := &v1alpha1.AgentStatus{View: &v1alpha1.AgentView{Quorate: true, Members: []v1alpha1.AgentViewMember{{ID: 1}}}}
	absent := &v1alpha1.AgentStatus{Problems: []v1alpha1.AgentProblem{{Reason: v1alpha1.ProblemMeshBlocked}}}
	o := &snapshot.Objects{Fresh: true, Cluster: &v1alpha1.Cluster{Spec: v1alpha1.ClusterSpec{Autonomy: v1alpha1.AutonomyEnabled}}, Nodes: []*v1alpha1.Node{
		{ObjectMeta: metav1.ObjectMeta{Name: "node-a"}, Status: v1alpha1.NodeStatus{ID: 1, Agent: member}},
		{ObjectMeta: metav1.ObjectMeta{Name: "node-b"}, Status: v1alpha1.NodeStatus{ID: 2, Agent: absent}},
	}}
	st := &v1alpha1.ClusterStatus{}
	condition := func() *metav1.Condition {
		autonomyCondition(st, o, time.Now())
		return meta.FindStatusCondition(st.Conditions, v1alpha1.ClusterConditionAutonomyReady)
	}
	if c := condition(); c == nil || c.Status != metav1.ConditionTrue {
		t.Errorf("with a problem on a node that is down: %+v", c)
	}
	for _, reason := range []string{v1alpha1.ProblemJournalPending, v1alpha1.ProblemMeshBlocked} {
		member.Problems = append(member.Problems, v1alpha1.AgentProblem{Reason: reason})
		if c := condition(); c.Status != metav1.ConditionFalse || c.Reason != reason || !strings.HasSuffix(c.Message, "by node-a") {
			t.Errorf("with %s: %+v", reason, c)
		}
	}
	o.Cluster.Spec.Autonomy = v1alpha1.AutonomyDisabled
	if c := condition(); c != nil {
		t.Errorf("without autonomy: %+v", c)
	}
}
