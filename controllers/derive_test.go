package controllers_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/controllers/controllertest"
	"github.com/quorate/quorate/internal/derive"
	"github.com/quorate/quorate/pkg/snapshot"
)

// onHost derives the statuses as a host does: from the last accepted specs, and with its own view.
func onHost(o *snapshot.Objects, now time.Time) *snapshot.Objects {
	cached := *o
	cached.Resources = nil
	for _, r := range o.Resources {
		cached.Resources = append(cached.Resources, snapshot.InEffect(r))
	}
	view, reporter := o.Published()
	live := derive.Live{Node: reporter.Name, View: view}
	return derive.All(derive.Overlay(&cached, live), derive.Options{Now: now, AcceptedSpecs: true})
}

// statuses returns the statuses of all objects by kind and name.
func statuses(o *snapshot.Objects) map[string]any {
	all := map[string]any{"Cluster": o.Cluster.Status, "QuorumConfig": o.Quorum.Status}
	for _, n := range o.Nodes {
		st := n.Status
		st.Agent = nil // an input
		all["Node "+n.Name] = st
	}
	for _, g := range o.Groups {
		all["ResourceGroup "+g.Name] = g.Status
	}
	for _, r := range o.Resources {
		all["Resource "+r.Name] = r.Status
	}
	return all
}

func TestDerivedStatusesEqualTheControllers(t *testing.T) {
	w := controllertest.NewWorld(t, env, "derived", "derived-a", "derived-b", "derived-c")
	named(w, "derived-a", "derived-b")
	w.Group("news", 2, "derived-c")

	for _, step := range []struct {
		name string
		do   func()
	}{
		{"at rest", func() {}},
		{"a group cannot leave its drained node", func() {
			r := w.R("news-ip")
			w.Update(r, func() { r.Spec.PossibleOwners = []string{"derived-c"} })
			w.Settle()
			n := w.Node("derived-c")
			w.Update(n, func() { n.Spec.Availability = v1alpha1.AvailabilityDrained })
		}},
		{"an edit is refused", func() {
			r := w.R("shop-ip")
			w.Update(r, func() { r.Spec.IPAddress.Network = "unknown" })
		}},
		{"the only possible owner dies", func() {
			w.Kill("derived-c")
			w.View("derived-a", "derived-b")
			w.Settle()
			w.Step(time.Minute)
		}},
	} {
		step.do()
		w.Settle()
		o := w.Objects()
		want := statuses(o)
		ignored := cmp.Options{cmpopts.EquateEmpty(), cmpopts.IgnoreFields(metav1.Condition{}, "ObservedGeneration")}

		if diff := cmp.Diff(want, statuses(derive.All(o, derive.Options{Now: w.Clock.Now()})), cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("%s (-controllers +derived):\n%s", step.name, diff)
		}
		// A host knows only the generation of the last accepted spec.
		if diff := cmp.Diff(want, statuses(onHost(o, w.Clock.Now())), ignored); diff != "" {
			t.Errorf("%s (-controllers +host):\n%s", step.name, diff)
		}
	}
}
