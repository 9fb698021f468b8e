package resourcegroup

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/controllers/chronicle"
	"github.com/quorate/quorate/controllers/inventory"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/status"
	"github.com/quorate/quorate/pkg/version"
)

const sessionEpoch = 517

// bulk is a cluster whose groups the agents have moved from the lost node c to node a.
type bulk struct {
	*Reconciler
	t       *testing.T
	o       *snapshot.Objects
	agent   *v1alpha1.AgentStatus
	entries []replica.Entry
	events  *events.FakeRecorder
	// writes counts the updates of groups.
	writes int
}

func failedOver(t *testing.T, groups int) *bulk {
	t.Helper()
	b := &bulk{t: t, events: events.NewFakeRecorder(1000)}
	b.agent = &v1alpha1.AgentStatus{Generation: 1, FunctionalLevel: version.Level3, View: &v1alpha1.AgentView{
		ID: v1alpha1.ViewID{Number: 9}, Quorate: true, Members: []v1alpha1.AgentViewMember{{ID: 1, Generation: 1, ReachesAPI: true}},
	}}
	b.o = &snapshot.Objects{Name: "demo", Fresh: true, Cluster: &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo"}}, Nodes: []*v1alpha1.Node{
		{ObjectMeta: metav1.ObjectMeta{Name: "a"}, Status: v1alpha1.NodeStatus{ID: 1, Agent: b.agent}},
		{ObjectMeta: metav1.ObjectMeta{Name: "c"}, Status: v1alpha1.NodeStatus{ID: 3}},
	}}
	b.o.Cluster.Status.ClusterID, b.agent.ClusterID = "1", "1"
	stored := []client.Object{b.o.Cluster}
	for i := range groups {
		stored = append(stored, b.addGroup(i))
	}
	count := func(ctx context.Context, c client.Client, sub string, o client.Object, options ...client.SubResourceUpdateOption) error {
		b.writes++
		return c.SubResource(sub).Update(ctx, o, options...)
	}
	c := fake.NewClientBuilder().WithScheme(schemeOf(t)).WithStatusSubresource(stored...).WithObjects(stored...).
		WithInterceptorFuncs(interceptor.Funcs{SubResourceUpdate: count}).Build()
	clock := clocktesting.NewFakeClock(decidedAt)
	b.Reconciler = &Reconciler{
		Client: c, Clock: clock, Precedence: &inventory.Precedence{}, Past: chronicle.NewPast(c, "test"), Recorder: b.events,
		Inventory: &inventory.Reader{Liveness: inventory.NewSigns("", clock)}, ParallelWrites: 1,
	}
	return b
}

func (b *bulk) addGroup(i int) *v1alpha1.ResourceGroup {
	name := fmt.Sprintf("g%02d", i)
	g := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Name: name, UID: types.UID(name), Finalizers: []string{v1alpha1.OfflineFirstFinalizer}}}
	g.Status.Assignment = &v1alpha1.Assignment{Node: "c", NodeID: 3, Generation: 1, Epoch: 4}
	b.o.Groups = append(b.o.Groups, g)
	b.o.Resources = append(b.o.Resources, &v1alpha1.Resource{
		ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: v1alpha1.ResourceSpec{GroupName: name},
		Status: v1alpha1.ResourceStatus{State: v1alpha1.ResourceOnline, Node: "c", GroupName: name, Epoch: 4},
	})
	b.agent.Groups = append(b.agent.Groups, v1alpha1.AgentGroup{
		UID: name, Name: name, Epoch: sessionEpoch, ProvenEpoch: sessionEpoch, Online: &metav1.Duration{Duration: time.Second},
	})
	b.entries = append(b.entries, replica.Entry{
		ID:  replica.EntryID{View: snapshot.ViewID(b.agent.View.ID), Number: uint64(i + 1)},
		UID: name, Time: decidedAt, Decided: true, Events: []status.Event{{Reason: "NodeDown"}},
		Status: &v1alpha1.ResourceGroupStatus{
			State: v1alpha1.GroupPending, LastFailover: &v1alpha1.FailoverRecord{From: "c", To: "a", Epoch: sessionEpoch, Reason: "NodeDown"},
			Assignment: &v1alpha1.Assignment{
				Node: "a", NodeID: 1, Generation: 1, Epoch: sessionEpoch, ViewID: b.agent.View.ID,
				Unproven: []v1alpha1.UnprovenOwner{{Node: "c", NodeID: 3, Generation: 1, Epoch: 4}},
			},
		},
	})
	return g
}

// round reconciles at a time after the decision, with the entries as the published page. Without entries the session is over.
func (b *bulk) round(after time.Duration, entries []replica.Entry) {
	b.t.Helper()
	page, token, _, err := replica.Page(entries)
	if err != nil {
		b.t.Fatal(err)
	}
	b.agent.Journal = &v1alpha1.AgentJournal{Pending: len(entries) > 0, Page: page, Token: token}
	o := *b.o
	o.Groups, o.Nodes = slices.Clone(o.Groups), []*v1alpha1.Node{o.Nodes[0].DeepCopy(), o.Nodes[1]}
	if _, err := b.decide(b.t.Context(), &o, decidedAt.Add(after)); err != nil {
		b.t.Fatal(err)
	}
	for i, g := range o.Groups {
		b.o.Groups[i] = &v1alpha1.ResourceGroup{}
		if err := b.Client.Get(b.t.Context(), client.ObjectKeyFromObject(g), b.o.Groups[i]); err != nil {
			b.t.Fatal(err)
		}
	}
}

func (b *bulk) expect(when string, online, writes int) {
	b.t.Helper()
	got := 0
	for _, g := range b.o.Groups {
		if g.Status.State == v1alpha1.GroupOnline && g.Status.Owner == "a" {
			got++
		}
	}
	if got != online || b.writes != writes {
		b.t.Fatalf("%s: %d groups are online after %d writes, want %d after %d", when, got, b.writes, online, writes)
	}
}

func TestBulkReplay(t *testing.T) {
	b := failedOver(t, bulkGroups)
	b.round(0, b.entries[:5])
	b.round(reportStall, b.entries[:5])
	b.expect("after a page whose acknowledgement was lost", 5, 5)
	if !b.Precedence.Deciding() {
		t.Error("other controllers do not wait for the replay")
	}
	b.round(reportStall, b.entries[5:])
	b.round(reportStall, nil)
	b.expect("after the replay", bulkGroups, bulkGroups)
	if a := b.o.Groups[0].Status.Assignment; a.Epoch != sessionEpoch || len(a.Unproven) > 0 || b.Precedence.Deciding() {
		t.Errorf("assignment %+v; other controllers wait: %t", a, b.Precedence.Deciding())
	}
	for _, res := range b.o.Resources[1:] {
		res.Status.Node, res.Status.Epoch = "a", sessionEpoch
	}
	b.round(reportStall, nil)
	b.expect("after the resources' statuses", bulkGroups, bulkGroups)
	var past eventsv1.EventList
	if err := b.Client.List(t.Context(), &past); err != nil {
		t.Fatal(err)
	}
	if len(past.Items) != 1 || past.Items[0].Regarding.Name != "c" || len(b.events.Events) > 0 {
		t.Errorf("want one Event about the lost node, got %+v and %d more", past.Items, len(b.events.Events))
	}

	b.agent.Groups[0].Online = nil
	b.round(reportStall, nil)
	b.expect("after the failure of a resource that has no status yet", bulkGroups-1, bulkGroups+1)
}

func TestBulkReplayNeedsEvidence(t *testing.T) {
	b := failedOver(t, bulkGroups)
	b.agent.Groups[0].Online = nil
	b.agent.Groups[1].Epoch--
	b.o.Resources[2].Status = v1alpha1.ResourceStatus{}
	b.o.Resources[3].Status = v1alpha1.ResourceStatus{State: v1alpha1.ResourceFailed, Node: "a", Epoch: sessionEpoch}
	b.round(0, b.entries)
	b.expect("while a report is missing", 0, 0)
	b.round(reportStall, b.entries)
	b.expect("when it never arrives", bulkGroups-4, bulkGroups)

	b = failedOver(t, bulkGroups)
	b.agent.FunctionalLevel--
	b.round(0, b.entries)
	b.expect("with an older agent", 0, bulkGroups)
}

func TestSmallReplayDoesNotWait(t *testing.T) {
	b := failedOver(t, bulkGroups-1)
	b.agent.Groups[0].Online = nil
	b.round(0, b.entries)
	b.expect("after the replay", 0, bulkGroups-1)
	if b.Precedence.Deciding() {
		t.Error("other controllers wait")
	}
}
