package whatif_test

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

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

func TestAlternativeImages(t *testing.T) {
	o := decisiontest.Large(3, 1)
	for i, image := range []string{"one", "two"} {
		o.Resources[i].Spec.ResourceParameters = v1alpha1.ResourceParameters{Container: &v1alpha1.Container{Image: image}}
		o.Resources[i].Spec.DependsOn = nil
	}
	o.Resources[2].Spec.DependsOn = []v1alpha1.Dependency{{AnyOf: []string{o.Resources[0].Name, o.Resources[1].Name}}}
	missing := []v1alpha1.AgentImage{{Name: "one", State: v1alpha1.ImageMissing}, {Name: "two", State: v1alpha1.ImageMissing}}
	o.Nodes[1].Status.Agent.Images = missing
	o.Nodes[2].Status.Agent.Images = missing[:1]
	s := snapshot.Build(o, snapshot.Options{})
	for _, c := range policy.Explain(s, s.Groups[0].Key, decisiontest.Now) {
		if lacksBoth := c.Node == "node-02"; c.Eligible == lacksBoth {
			t.Errorf("%s: eligible is %t: %s", c.Node, c.Eligible, c.Message)
		}
	}
}

func TestRetrySettingsOfTheFailedResourceApply(t *testing.T) {
	for failed, backsOff := range []bool{false, true} {
		o := decisiontest.Large(3, 1)
		o.Resources[0].Spec.RetryPeriodOnFailure = &metav1.Duration{}
		report := &o.Nodes[0].Status.Agent.Groups[0]
		report.FailoverWanted = &v1alpha1.FailoverRequest{Resource: o.Resources[failed].Name, Epoch: report.Epoch}
		g := snapshot.Build(o, snapshot.Options{}).Groups[0]
		if retried := g.RetryPeriod > 0; g.BacksOff != backsOff || retried != backsOff {
			t.Errorf("resource %d has failed: backs off %t, retry period %s", failed, g.BacksOff, g.RetryPeriod)
		}
	}
}
