package load

import (
	"context"
	"slices"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

// objectLists serves the groups and resources of a cluster.
type objectLists struct {
	client.Reader
	*snapshot.Objects
}

func (l objectLists) List(_ context.Context, into client.ObjectList, _ ...client.ListOption) error {
	switch list := into.(type) {
	case *v1alpha1.ResourceGroupList:
		for _, g := range l.Groups {
			list.Items = append(list.Items, *g)
		}
	case *v1alpha1.ResourceList:
		for _, r := range l.Resources {
			list.Items = append(list.Items, *r)
		}
	}
	return nil
}

func TestStatusReportsTheCheckpointOfAReadyGroup(t *testing.T) {
	for _, summarized := range []bool{false, true} {
		all := decisiontest.Large(3, 1)
		all.Groups[0].Status.Conditions = nil
		all.Resources[2].Status.Checkpoint = &v1alpha1.CheckpointStatus{State: v1alpha1.CheckpointFailed}
		o, g := *all, &Lister{API: objectLists{Objects: all}}
		o.Resources = nil
		if summarized {
			o.Cluster.Spec.AllowedResourceTypes[0].CheckpointRoots = []string{"/etc/app"}
			o.Groups, g.Omitted = nil, map[string]*overview.Others{o.Name: {Groups: firstGroups + 1}}
		}
		clusters := []*snapshot.Objects{&o}
		resources, err := g.notableResources(t.Context(), clusters)
		if err != nil {
			t.Fatal(err)
		}
		attachResources(clusters, pointers(resources))
		found := overview.Of(&o, overview.Options{Now: decisiontest.Now}).Findings
		if !slices.ContainsFunc(found, func(f overview.Finding) bool { return f.Reason == "CheckpointNotSaved" }) {
			t.Errorf("summarized=%v: %+v", summarized, found)
		}
	}
}

func TestLargeClusterShowsThePinnedAPI(t *testing.T) {
	all := decisiontest.Large(3, 1)
	all.Cluster.Spec.AllowedResourceTypes[0] = v1alpha1.AllowedResourceTypes{Name: snapshot.ControlPlaneGroup, Namespaces: []string{v1alpha1.SystemNamespace}}
	server := all.Resources[0]
	all.Groups[0].Namespace, server.Namespace = v1alpha1.SystemNamespace, v1alpha1.SystemNamespace
	server.Labels, server.Spec.PossibleOwners = map[string]string{snapshot.ControlPlaneLabel: all.Name}, []string{"a"}
	g := &Lister{API: objectLists{Objects: all}, Omitted: map[string]*overview.Others{all.Name: {Groups: firstGroups + 1}}}
	clusters := []*snapshot.Objects{{Name: all.Name, Cluster: all.Cluster}}
	resources, err := g.notableResources(t.Context(), clusters)
	attachResources(clusters, pointers(resources))
	if host := clusters[0].ControlPlaneHost(); host != "a" || err != nil {
		t.Errorf("the API is pinned to %q, %v", host, err)
	}
}
