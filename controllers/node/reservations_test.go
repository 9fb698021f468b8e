package node

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestReservedID(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*snapshot.Objects)
		want   int32
	}{
		"nothing changed":      {func(*snapshot.Objects) {}, 2},
		"Node re-created":      {func(o *snapshot.Objects) { o.Nodes[1].UID = "new" }, 0},
		"Cluster re-created":   {func(o *snapshot.Objects) { o.Cluster.UID = "new" }, 0},
		"API server restored":  {func(o *snapshot.Objects) { o.Cluster.Status.LastNodeID = 1 }, 0},
		"another Node has it":  {func(o *snapshot.Objects) { o.Nodes[0].Status.ID = 2 }, 0},
		"another agent has it": {func(o *snapshot.Objects) { o.Nodes[0].Status.Agent = &v1alpha1.AgentStatus{NodeID: 2} }, 0},
	} {
		o := &snapshot.Objects{
			Cluster: &v1alpha1.Cluster{Status: v1alpha1.ClusterStatus{LastNodeID: 2}},
			Nodes:   []*v1alpha1.Node{{ObjectMeta: metav1.ObjectMeta{Name: "a", UID: "a"}}, {ObjectMeta: metav1.ObjectMeta{Name: "b", UID: "b"}}},
		}
		r := reservations{}
		r.remember(o, map[string]int32{"a": 1, "b": 2})
		tc.change(o)
		if got := r.idFor(o, o.Nodes[1]); got != tc.want {
			t.Errorf("%s: got %d, want %d", name, got, tc.want)
		}
	}
}
