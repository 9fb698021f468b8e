package whatif_test

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
	"github.com/quorate/quorate/pkg/policy"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// The group runs on node-01, and node-02 is next in line.
func TestNodesThatCannotRunAResource(t *testing.T) {
	neverOnline := func(_ *snapshot.Objects, app *v1alpha1.Resource) { app.Status = v1alpha1.ResourceStatus{} }
	alternative := func(o *snapshot.Objects, app *v1alpha1.Resource) {
		o.Resources[0].Spec.DependsOn = []v1alpha1.Dependency{{AnyOf: []string{app.Name, o.Resources[1].Name}}}
		app.Spec.DependsOn = nil
	}
	offline := func(_ *snapshot.Objects, app *v1alpha1.Resource) { app.Spec.DesiredState = v1alpha1.DesiredOffline }
	for name, tc := range map[string]struct {
		lacking []int
		change  func(*snapshot.Objects, *v1alpha1.Resource)
		want    string
	}{
		"none":                           {want: "node-02"},
		"one":                            {lacking: []int{1}, want: "node-03"},
		"all standbys":                   {lacking: []int{1, 2}},
		"all nodes":                      {lacking: []int{0, 1, 2}, want: "node-02"},
		"never online":                   {lacking: []int{1}, change: neverOnline, want: "node-03"},
		"never online, and all standbys": {lacking: []int{1, 2}, change: neverOnline, want: "node-02"},
		"an alternative":                 {lacking: []int{1}, change: alternative, want: "node-02"},
		"offline":                        {lacking: []int{1}, change: offline, want: "node-02"},
	} {
		o := decisiontest.Large(3, 1)
		o.Cluster.Status.FunctionalLevel = version.Level3
		app := o.Resources[2]
		app.Spec.ResourceParameters = v1alpha1.ResourceParameters{GenericService: &v1alpha1.GenericService{Unit: "web.service"}}
		if tc.change != nil {
			tc.change(o, app)
		}
		for _, i := range tc.lacking {
			o.Nodes[i].Status.Agent.Problems = []v1alpha1.AgentProblem{{Reason: "MissingTool", Object: "web.service", Message: "no such unit"}}
		}
		s := snapshot.Build(o, snapshot.Options{})
		if plan := policy.Plan(s, decisiontest.Now); len(plan.Decisions) > 0 {
			t.Errorf("%s: the report affects the running group: %+v", name, plan.Decisions)
		}
		best, rank := "", len(o.Nodes)+1
		for _, c := range policy.Explain(s, s.Groups[0].Key, decisiontest.Now) {
			if c.Eligible && c.Node != "node-01" && c.Rank < rank {
				best, rank = c.Node, c.Rank
			}
			if !c.Eligible && !strings.Contains(c.Message, "no such unit") {
				t.Errorf("%s: %q lacks the host's message", name, c.Message)
			}
		}
		if best != tc.want {
			t.Errorf("%s: the group would go to %q, want %q", name, best, tc.want)
		}
	}
}
