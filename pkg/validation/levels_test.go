package validation

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestFunctionalLevelGate(t *testing.T) {
	released := &v1alpha1.AgentStatus{Version: "v0.1.0", FunctionalLevel: 1}
	for name, tc := range map[string]struct {
		level             int32
		agent             *v1alpha1.AgentStatus
		accepted, refused bool
	}{
		"level 1":                          {level: 1, refused: true},
		"level 2":                          {level: 2},
		"new cluster":                      {},
		"new cluster with an older agent":  {agent: released, refused: true},
		"accepted before, even at level 1": {level: 1, accepted: true},
	} {
		o := good()
		o.Cluster.Status.FunctionalLevel, o.Nodes[0].Status.Agent = tc.level, tc.agent
		r := o.Resources[2]
		r.Spec.GenericApplication.User = "shop"
		r.Spec.GenericApplication.Limits = &v1alpha1.Limits{Processes: new(int64(100))}
		if found := Check(o).All(); len(found) > 0 {
			t.Fatalf("%s: the first release honours user and limits.processes, but got %v", name, found)
		}
		r.Spec.GenericApplication.Limits.OpenFiles = new(int64(4096))
		if tc.accepted {
			r.Status.Conditions = []metav1.Condition{
				{Type: v1alpha1.ConditionAccepted, Status: metav1.ConditionTrue, ObservedGeneration: r.Generation},
			}
		}
		found, refused := FirstError(Check(o).All())
		if refused != tc.refused || refused && found.Reason != v1alpha1.ResourceReasonFunctionalLevelTooLow {
			t.Errorf("%s: refused = %t (%s), want %t", name, refused, found.Text(), tc.refused)
		}
	}
}
