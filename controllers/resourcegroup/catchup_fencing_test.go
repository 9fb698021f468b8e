package resourcegroup

import (
	"testing"

	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/controllers/chronicle"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/status"
)

// A proof is written once, and neither over a newer one nor to another Node of the same name.
func TestProofIsWritten(t *testing.T) {
	entries := []replica.Entry{{
		Time: decidedAt, Name: "c", UID: "uid-c", Events: []status.Event{{Reason: "PowerFenced", Action: "Fence", Note: "by a"}},
		Fencing: &replica.Fencing{Proof: &v1alpha1.NodeFencing{Generation: 4, Proof: v1alpha1.ProofPowerFenced, By: "a"}},
	}}
	for name, c := range map[string]struct {
		uid          types.UID
		before, want int64
		events       int
	}{
		"new":          {uid: "uid-c", before: 3, want: 4, events: 1},
		"overtaken":    {uid: "uid-c", before: 5, want: 5},
		"another node": {uid: "other", before: 1, want: 1},
	} {
		n := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: "c", UID: c.uid}}
		n.Status.Fencing = &v1alpha1.NodeFencing{Generation: c.before}
		api := fake.NewClientBuilder().WithScheme(schemeOf(t)).WithStatusSubresource(n).WithObjects(n).Build()
		r := &Reconciler{Client: api, Past: chronicle.NewPast(api, "test")}
		for range 2 {
			if err := r.writePage(t.Context(), &snapshot.Objects{Nodes: []*v1alpha1.Node{n}}, entries); err != nil {
				t.Fatal(err)
			}
			if err := api.Get(t.Context(), client.ObjectKeyFromObject(n), n); err != nil {
				t.Fatal(err)
			}
		}
		var events eventsv1.EventList
		if err := api.List(t.Context(), &events); err != nil {
			t.Fatal(err)
		}
		if n.Status.Fencing.Generation != c.want || len(events.Items) != c.events {
			t.Errorf("%s: proof %+v, %d Events", name, n.Status.Fencing, len(events.Items))
		}
	}
}
