package cluster

import (
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/quorate/quorate/api/v1alpha1"
)

// A new Node can reach the cache after its Kubernetes node has lost the label. No label then names its cluster.
func TestLateNodeWakesItsCluster(t *testing.T) {
	e := &Enroller{Reader: fake.NewFakeClient(), Label: v1alpha1.EnrolLabel}
	late := &v1alpha1.Node{Spec: v1alpha1.NodeSpec{ClusterName: "demo"}}

	if got := e.clustersOfAll(t.Context(), late); len(got) != 1 || got[0].Name != "demo" {
		t.Errorf("got the requests %v, want one for the cluster demo", got)
	}
}
