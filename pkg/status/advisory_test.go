package status

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestAdvisoryProblemsLeaveTheNodeReady(t *testing.T) {
	facts := &NodeFacts{Node: &v1alpha1.Node{}, Cluster: &v1alpha1.Cluster{}}
	agent := &v1alpha1.AgentStatus{Problems: []v1alpha1.AgentProblem{{Reason: v1alpha1.ProblemCertificateExpiring}, {Reason: v1alpha1.ProblemStrayCopy}}}
	st := &v1alpha1.NodeStatus{ID: 1, State: v1alpha1.NodeUp, Agent: agent}
	if ready, _, message := nodeReadiness(st, facts); ready != metav1.ConditionTrue {
		t.Errorf("Ready is %s: %s", ready, message)
	}
	agent.Problems = append(agent.Problems, v1alpha1.AgentProblem{Reason: v1alpha1.ProblemNoGuardian})
	if ready, _, message := nodeReadiness(st, facts); ready != metav1.ConditionFalse || message != v1alpha1.ProblemNoGuardian {
		t.Errorf("Ready is %s: %s", ready, message)
	}
}
