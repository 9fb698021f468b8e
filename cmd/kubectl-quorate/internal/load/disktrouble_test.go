package load

import (
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestLargeClusterShowsTheDiskTroubleOfAReadyGroup(t *testing.T) {
	for reason, cause := range map[string]func(*snapshot.Objects, *v1alpha1.Resource){
		"StoragePaused": func(o *snapshot.Objects, disk *v1alpha1.Resource) {
			o.Nodes[0].Status.Agent.Problems = []v1alpha1.AgentProblem{{Reason: v1alpha1.ProblemMissingDevice}}
			disk.Status.Reason = "StoragePaused"
		},
		"WritersUnknown": func(o *snapshot.Objects, disk *v1alpha1.Resource) {
			o.Groups[0].Spec.Mode, disk.Spec.PhysicalDisk.SharedWriters = v1alpha1.GroupModeLoadBalanced, true
			disk.Status.Members = []v1alpha1.ResourceMember{{Node: "a", State: v1alpha1.ResourceOnline, Reason: "WritersUnknown"}}
		},
	} {
		all := decisiontest.Large(3, 1)
		all.Groups[0].Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionReady, Status: metav1.ConditionTrue}}
		disk := all.Resources[slices.IndexFunc(all.Resources, func(r *v1alpha1.Resource) bool { return r.Spec.PhysicalDisk != nil })]
		disk.Status.State = v1alpha1.ResourceOnline
		cause(all, disk)
		o := *all
		o.Resources = nil
		g := &Lister{API: objectLists{Objects: all}, Omitted: map[string]*overview.Others{o.Name: {Groups: firstGroups + 1}}}
		clusters := []*snapshot.Objects{&o}
		resources, err := g.notableResources(t.Context(), clusters)
		attachResources(clusters, pointers(resources))
		found := overview.Of(&o, overview.Options{Now: decisiontest.Now}).Findings
		if !slices.ContainsFunc(found, func(f overview.Finding) bool { return f.Reason == reason }) {
			t.Errorf("%s is not in %+v, %v", reason, found, err)
		}
	}
}
