package agenttest

import (
	"path/filepath"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// InView returns the snapshot of node 1, generation 3, in a view; view 0 means none.
func InView(view uint64, acting bool) *state.Snapshot {
	s := &state.Snapshot{Status: membership.Status{
		Self: model.Member{ID: 1, Generation: 3}, Acting: acting, Keeping: true,
		View: &membership.View{ID: model.ViewID{Number: view, Coordinator: 1}, Members: []model.Member{{ID: 1, Generation: 3}, {ID: 2, Generation: 1}}},
	}}
	if view == 0 {
		s.View = nil
	}
	return s
}

// Accepted returns the conditions of an object that the manager has examined.
func Accepted(generation int64, status metav1.ConditionStatus) []metav1.Condition {
	return []metav1.Condition{{Type: v1alpha1.ConditionAccepted, Status: status, ObservedGeneration: generation}}
}

// GroupReport returns the report of a failed group.
func GroupReport(resources ...lifecycle.ResourceReport) monitor.GroupReport {
	return monitor.GroupReport{
		Group:  resourcetype.Identity{UID: "g", Namespace: "demo", Name: "web"},
		Report: lifecycle.Report{State: model.GroupFailed, Resources: resources},
	}
}

// MovedDisk returns a resource that was moved to another group and is still online in the old one.
func MovedDisk() *v1alpha1.Resource {
	r := &v1alpha1.Resource{
		ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "disk", UID: "r1", Generation: 4},
		Spec:       v1alpha1.ResourceSpec{GroupName: "new", Type: v1alpha1.TypeLoopbackDisk},
	}
	r.Status = v1alpha1.ResourceStatus{State: v1alpha1.ResourceOnline, Node: "node-a", GroupName: "old", Epoch: 5}
	return r
}

// FrozenStateFile checks that a file of the state directory, with a T in it, is compatible with the released format.
func FrozenStateFile[T any](t *testing.T, name string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	frozen.File(t, "state/"+name, path, func(v *T) error { return state.WriteDurable(path, v) }, func() (*T, error) { return state.ReadJSON[T](path) })
}
