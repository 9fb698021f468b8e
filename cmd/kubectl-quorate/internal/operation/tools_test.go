package operation

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
)

func TestMoveToNodeWithoutTheDriver(t *testing.T) {
	o := decisiontest.Large(3, 1)
	g, app := o.Groups[0], o.Resources[2]
	o.Cluster.Status.FunctionalLevel = 2
	app.Spec.Type, app.Spec.ResourceParameters = "Custom", v1alpha1.ResourceParameters{Custom: &v1alpha1.Custom{Driver: "tick"}}
	for _, n := range o.Nodes[:2] { // the owner, too, which keeps the group
		n.Status.Agent.Problems = []v1alpha1.AgentProblem{
			{Reason: v1alpha1.ProblemMissingTool, Object: "/opt/quorate/drivers/tick", Message: "the driver tick is not installed"},
		}
	}
	if verdictOn(t, o, "node-02").Eligible || !verdictOn(t, o, "node-03").Eligible {
		t.Errorf("node-02: %+v, node-03: %+v", verdictOn(t, o, "node-02"), verdictOn(t, o, "node-03"))
	}
	r := Move(g, "node-02", decisiontest.Now)
	if err := r.Predict(o, decisiontest.Now, true); err == nil || !strings.Contains(err.Error(), "driver tick") {
		t.Errorf("got %v", err)
	}
	if got := r.Follows.Placement["demo/"+g.Name]; got != "node-01" {
		t.Errorf("the group is on %q", got)
	}
}

func TestMoveToNodeWithAStrayCopy(t *testing.T) {
	o := decisiontest.Large(3, 1)
	g, app := o.Groups[0], o.Resources[2]
	o.Nodes[1].Status.Agent.Problems = []v1alpha1.AgentProblem{{Reason: v1alpha1.ProblemStrayCopy, Object: "demo/" + app.Name}}
	err := Move(g, "node-02", decisiontest.Now).Predict(o, decisiontest.Now, true)
	if err == nil || !strings.Contains(err.Error(), "node-02 runs a stray copy of "+app.Name) {
		t.Errorf("got %v", err)
	}
}
