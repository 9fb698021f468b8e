package resourcegroup

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/controllers/inventory"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/status"
)

const sessionEpoch = 517

// failedOver returns a cluster whose groups the agents have moved from a lost node to node a, and the journal of that.
func failedOver(groups int) (*snapshot.Objects, []replica.Entry) {
	agent := &v1alpha1.AgentStatus{Generation: 1, Journal: &v1alpha1.AgentJournal{Pending: true}, View: &v1alpha1.AgentView{
		ID: v1alpha1.ViewID{Number: 9}, Quorate: true, Members: []v1alpha1.AgentViewMember{{ID: 1, Generation: 1, ReachesAPI: true}},
	}}
	o := &snapshot.Objects{Name: "demo", Fresh: true, Cluster: &v1alpha1.Cluster{}, Nodes: []*v1alpha1.Node{
		{ObjectMeta: metav1.ObjectMeta{Name: "a"}, Status: v1alpha1.NodeStatus{ID: 1, Agent: agent}},
	}}
	var entries []replica.Entry
	for i := range groups {
		name := fmt.Sprintf("g%02d", i)
		g := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Name: name, UID: types.UID(name)}}
		g.Status.Assignment = &v1alpha1.Assignment{Node: "c", NodeID: 3, Generation: 1, Epoch: 4}
		o.Groups = append(o.Groups, g)
		o.Resources = append(o.Resources, &v1alpha1.Resource{
			ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: v1alpha1.ResourceSpec{GroupName: name},
			Status: v1alpha1.ResourceStatus{State: v1alpha1.ResourceOnline, Node: "c", GroupName: name, Epoch: 4},
		})
		agent.Groups = append(agent.Groups, v1alpha1.AgentGroup{UID: name, Name: name, Epoch: sessionEpoch, Online: &metav1.Duration{Duration: time.Second}})
		entries = append(entries, replica.Entry{UID: name, Decided: true, Status: &v1alpha1.ResourceGroupStatus{
			State: v1alpha1.GroupPending, LastFailover: &v1alpha1.FailoverRecord{From: "c", To: "a", Epoch: sessionEpoch},
			Assignment: &v1alpha1.Assignment{Node: "a", NodeID: 1, Generation: 1, Epoch: sessionEpoch, ViewID: v1alpha1.ViewID{Number: 9}},
		}})
	}
	return o, entries
}

func TestBulkReplay(t *testing.T) {
	o, entries := failedOver(bulkGroups)
	now := time.Now()
	r := &Reconciler{Clock: clocktesting.NewFakePassiveClock(now), Precedence: &inventory.Precedence{}}
	if !r.awaitsResources(o, now) || !r.Precedence.Deciding() {
		t.Fatal("the replay does not wait for the resources, or other controllers do not wait for it")
	}
	for _, res := range o.Resources[1:] {
		res.Status.Node, res.Status.Epoch = "a", sessionEpoch
	}
	if !r.awaitsResources(o, now.Add(resourceStall)) {
		t.Error("the wait ended although statuses were arriving")
	}
	if r.awaitsResources(o, now.Add(2*resourceStall)) {
		t.Error("one status that never arrives blocks the replay")
	}

	decided := entries[1].Status.Assignment.DeepCopy()
	events := r.withOutcomes(o, entries)
	if got := entries[0].Status.State; got != v1alpha1.GroupPending {
		t.Errorf("a group without a resource status is %s", got)
	}
	if got := entries[1].Status; got.State != v1alpha1.GroupOnline || !equality.Semantic.DeepEqual(got.Assignment, decided) {
		t.Errorf("a group that is online is written as %+v", got)
	}
	if !slices.ContainsFunc(events["g01"], func(e status.Event) bool { return e.Reason == "FailoverCompleted" }) {
		t.Errorf("Events: %+v", events["g01"])
	}

	o.Groups[1].Status = *entries[1].Status
	_, again := failedOver(bulkGroups)
	if events := r.withOutcomes(o, again); len(events["g01"]) > 0 || writtenAlready(o.Groups, again)["g01"] == 0 {
		t.Errorf("a second attempt writes the group again, with Events %+v", events["g01"])
	}
	if r.endReplay(o.Name); r.Precedence.Deciding() {
		t.Error("other controllers still wait after the replay")
	}
}

func TestSmallReplayDoesNotWait(t *testing.T) {
	o, entries := failedOver(bulkGroups - 1)
	r := &Reconciler{Precedence: &inventory.Precedence{}}
	if r.awaitsResources(o, time.Now()) || r.Precedence.Deciding() || r.withOutcomes(o, entries) != nil {
		t.Error("a small replay is treated as a large one")
	}
}
