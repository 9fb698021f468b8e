package derive_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/derive"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

var now = decisiontest.Now

// settled returns three nodes with one group each, and all statuses.
func settled() *snapshot.Objects {
	return derive.All(decisiontest.Large(3, 3), derive.Options{Now: now})
}

// withoutThirdNode is what the second node knows after the third has died.
func withoutThirdNode(o *snapshot.Objects) derive.Live {
	view := o.Nodes[0].Status.Agent.View.DeepCopy()
	view.ID.Number++
	view.Members = view.Members[:2]
	return derive.Live{Node: o.Nodes[1].Name, View: view}
}

func TestArgumentsStayUnchanged(t *testing.T) {
	o := settled()
	live := withoutThirdNode(o)
	failed := v1alpha1.ResourceStatus{State: v1alpha1.ResourceFailed, Node: o.Nodes[0].Name, Epoch: 5}
	live.Reports = map[model.NodeID]*autonomy.Report{1: {
		Agent:     o.Nodes[0].Status.Agent,
		Resources: []autonomy.ResourceReport{{UID: o.Resources[0].Identity(), Status: failed}},
	}}

	got := derive.All(derive.Overlay(o, live), derive.Options{Now: now.Add(time.Hour), AcceptedSpecs: true})
	if diff := cmp.Diff(settled(), o); diff != "" {
		t.Errorf("the shared objects have changed (-before +after):\n%s", diff)
	}
	if meta.IsStatusConditionTrue(got.Resources[0].Status.Conditions, v1alpha1.ConditionReady) {
		t.Error("a resource that its owner reports as Failed is Ready")
	}
	if state := got.Resources[6].Status.State; state != v1alpha1.ResourceUnknown {
		t.Errorf("a resource of the dead node is %s", state)
	}
}

func TestRepeatedCallsDateAChangeAlike(t *testing.T) {
	o := settled()
	o = derive.Overlay(o, withoutThirdNode(o))
	died := now.Add(time.Minute)

	for _, later := range []time.Duration{time.Second, time.Minute} {
		got := derive.All(o, derive.Options{Now: died.Add(later), ChangedAt: died})
		for kind, conditions := range map[string][]metav1.Condition{
			"node":     got.Nodes[2].Status.Conditions,
			"group":    got.Groups[2].Status.Conditions,
			"resource": got.Resources[6].Status.Conditions,
		} {
			ready := meta.FindStatusCondition(conditions, v1alpha1.ConditionReady)
			if ready.Status == metav1.ConditionTrue || !ready.LastTransitionTime.Time.Equal(died) {
				t.Errorf("%s after the failure at %s, the %s has %+v", later, died, kind, ready)
			}
		}
	}
}

func TestVerdictsThatOnlyTheManagerCanReachStay(t *testing.T) {
	o := settled()
	o.Cluster.Spec.RequireValidation = true
	o.Nodes = append(o.Nodes, &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: "node-04"}})
	refusal := func(_ *snapshot.Objects, n *v1alpha1.Node) string {
		if n.Status.ID == 0 {
			return "it lacks a disk"
		}
		return ""
	}
	o = derive.All(o, derive.Options{Now: now, Refusal: refusal})
	if !derive.Refused(o.Nodes[3]) {
		t.Fatalf("the new node has %+v", o.Nodes[3].Status.Conditions)
	}

	if diff := cmp.Diff(o, derive.All(o, derive.Options{Now: now.Add(time.Hour)})); diff != "" {
		t.Errorf("without the checks (-manager +host):\n%s", diff)
	}
}

func TestNodeIsDrainingUntilItsGroupHasArrived(t *testing.T) {
	o := settled()
	o.Nodes[0].Spec.Availability = v1alpha1.AvailabilityDrained
	drained := func(a *v1alpha1.Assignment) bool {
		o.Groups[0].Status.Assignment = a
		conditions := derive.Nodes(o, derive.Options{Now: now})[0].Status.Conditions
		return meta.IsStatusConditionTrue(conditions, v1alpha1.NodeConditionDrained)
	}

	former := v1alpha1.UnprovenOwner{Node: "node-01", NodeID: 1, Generation: 1, Epoch: 5}
	if drained(&v1alpha1.Assignment{Epoch: 6, Target: "node-02", Unproven: []v1alpha1.UnprovenOwner{former}}) {
		t.Error("the node is drained while its group is stopping there")
	}
	if !drained(&v1alpha1.Assignment{Epoch: 7, Node: "node-02", NodeID: 2, Generation: 1}) {
		t.Error("the node is not drained after its group has left")
	}
}
