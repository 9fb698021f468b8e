package groups

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/nodeagent/internal/agenttest"
)

// TestMovedIsNotStarted: the owner of the new group neither starts a resource nor speaks of it before the old group has let go.
func TestMovedIsNotStarted(t *testing.T) {
	g := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "new", UID: "g2"}}
	has := func(r *v1alpha1.Resource, epoch int64) bool {
		t.Helper()
		around := &groupContext{cluster: &v1alpha1.Cluster{}, node: &v1alpha1.Node{}, resources: []*v1alpha1.Resource{r}}
		d, err := desiredOf(g, &v1alpha1.Assignment{Node: "node-b", NodeID: 2, Generation: 1, Epoch: epoch}, around)
		if err != nil {
			t.Fatal(err)
		}
		return len(d.Resources) == 1
	}
	r := agenttest.MovedDisk()
	if has(r, 9) {
		t.Error("it is started while the old group has it")
	}
	r.Status.State, r.Status.Node = v1alpha1.ResourceUnknown, ""
	if has(r, 9) {
		t.Error("it is started while nobody knows whether the old group has it")
	}
	r.Status.State = v1alpha1.ResourceOffline
	if has(r, 9) {
		t.Error("it is started before the old group has released it")
	}
	r.Status.Reason = v1alpha1.ResourceReasonLeftGroup
	if has(r, 5) {
		t.Error("it is started at an epoch that is not above the old group's")
	}
	if !has(r, 9) {
		t.Error("it is not started")
	}
}

// TestDepartedIsNotStarted: a node that is given a group sees a resource in it that was moved to another group long since, and is online there:
// the watch of resources is behind that of groups. It does not start it, and starts it when it comes back.
func TestDepartedIsNotStarted(t *testing.T) {
	stale := agenttest.MovedDisk()
	stale.Spec.GroupName, stale.Generation = "old", 3
	g := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "old", UID: "g1"}}
	g.Status.Departed = []v1alpha1.DepartedResource{{UID: "r1", Generation: 4}}
	for generation, want := range map[int64]int{3: 0, 5: 1} {
		stale.Generation = generation
		around := &groupContext{cluster: &v1alpha1.Cluster{}, node: &v1alpha1.Node{}, resources: []*v1alpha1.Resource{stale}}
		d, err := desiredOf(g, &v1alpha1.Assignment{Node: "node-c", NodeID: 3, Generation: 1, Epoch: 9}, around)
		if err != nil {
			t.Fatal(err)
		}
		if len(d.Resources) != want {
			t.Errorf("of generation %d the node runs %d resources, want %d", generation, len(d.Resources), want)
		}
	}
}

// TestDepartingIsTold: as long as a resource that was moved may be with an earlier owner of its old group, the next owner is told so,
// whichever version of the resource it sees.
func TestDepartingIsTold(t *testing.T) {
	g := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "old", UID: "g1"}}
	departing := func(around groupContext) bool {
		t.Helper()
		around.cluster, around.node = &v1alpha1.Cluster{}, &v1alpha1.Node{}
		d, err := desiredOf(g, &v1alpha1.Assignment{Node: "node-c", NodeID: 3, Generation: 1, Epoch: 9}, &around)
		if err != nil {
			t.Fatal(err)
		}
		return d.Departing
	}
	if departing(groupContext{}) {
		t.Error("nothing was moved")
	}
	r := agenttest.MovedDisk()
	if !departing(groupContext{left: []*v1alpha1.Resource{r}}) {
		t.Error("the earlier owner may have it")
	}
	r.Status.State, r.Status.Reason = v1alpha1.ResourceOffline, v1alpha1.ResourceReasonLeftGroup
	if departing(groupContext{left: []*v1alpha1.Resource{r}}) {
		t.Error("the earlier owner has let go of it")
	}
	stale := agenttest.MovedDisk()
	stale.Spec.GroupName, stale.Generation = "old", 3
	g.Status.Departed = []v1alpha1.DepartedResource{{UID: "r1", Generation: 4}}
	if !departing(groupContext{resources: []*v1alpha1.Resource{stale}}) {
		t.Error("the group tells that it has left, and the resource does not yet")
	}
}
