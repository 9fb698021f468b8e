package journal

import (
	"context"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr/testr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/agenttest"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/quorum"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

// cluster is a cluster of journals whose membership, clock and API server are the test's. What a node's heartbeats say of its journal is what
// its shell had them say.
type cluster struct {
	t       *testing.T
	clock   agenttest.Clock
	view    *membership.View
	nodes   map[model.NodeID]*node
	objects *snapshot.Objects
	reaches bool
	// holder holds the witness; needed says that views need its vote.
	holder model.NodeID
	needed bool
}

// node is one node's journal with everything around it.
type node struct {
	*Journal
	net  *cluster
	id   model.NodeID
	disk Disk
	// pending is what heartbeats say, mute why they cannot be changed; full why nothing can be written.
	pending    bool
	mute, full error
	sent       []model.NodeID
	asked      []*autonomy.Keep
	first      map[model.NodeID]*autonomy.Message
	floors     map[string]model.Epoch
	epoch      int64
	// cut keeps its messages from others.
	cut bool
	// links is what the network reports; nil for unknown.
	links map[model.NodeID]bool
	// beginning keeps its generation from having begun; noAutonomy is the Cluster's setting.
	beginning, noAutonomy bool
	onChange              func()
}

func newCluster(t *testing.T) *cluster {
	t.Helper()
	return newClusterOn(t, func() Disk {
		disk := realDisk{state.DiskFile(filepath.Join(t.TempDir(), FileName)), &sync.WaitGroup{}}
		t.Cleanup(disk.writes.Wait) // before the directory is removed
		return disk
	})
}

func newClusterOn(t *testing.T, newDisk func() Disk) *cluster {
	t.Helper()
	n := &cluster{t: t, nodes: map[model.NodeID]*node{}, reaches: true}
	n.clock.Advance(time.Hour)
	cluster := &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo", ResourceVersion: "5"}}
	cluster.Spec.AllowedResourceTypes = []v1alpha1.AllowedResourceTypes{{Name: "all", Namespaces: []string{"*"}, Types: []string{"*"}}}
	n.objects = &snapshot.Objects{Name: "demo", Cluster: cluster}
	for i, name := range []string{"node-a", "node-b", "node-c"} {
		o := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: v1alpha1.NodeSpec{ClusterName: "demo"}}
		o.Status = v1alpha1.NodeStatus{ID: int32(i + 1), Generation: 1, Joins: 1}
		n.objects.Nodes = append(n.objects.Nodes, o)
	}
	g := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "shop", UID: types.UID("u")}}
	g.Spec.ClusterName = "demo"
	r := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "app", UID: "r", Generation: 1}}
	r.Spec = v1alpha1.ResourceSpec{GroupName: "shop", Type: v1alpha1.TypeGenericApplication, ResourceParameters: v1alpha1.ResourceParameters{
		GenericApplication: &v1alpha1.GenericApplication{Command: []string{"/bin/app"}},
	}}
	r.Status.Conditions = agenttest.Accepted(1, metav1.ConditionTrue)
	n.objects.Groups, n.objects.Resources = []*v1alpha1.ResourceGroup{g}, []*v1alpha1.Resource{r}
	n.assign("node-c", 3, 4)
	for id := range model.NodeID(3) {
		n.nodes[id+1] = &node{net: n, id: id + 1, disk: newDisk()}
		n.start(id + 1)
	}
	n.nodes[3].epoch = 4
	n.install(8, 1, 2, 3)
	return n
}

// assign is a controller's decision.
func (n *cluster) assign(node string, id int32, epoch int64) {
	g := n.objects.Groups[0].DeepCopy()
	g.Status.Assignment = &v1alpha1.Assignment{Node: node, NodeID: id, Generation: 1, Epoch: epoch, ViewID: v1alpha1.ViewID{Number: 8, Coordinator: 1}}
	o := *n.objects
	o.Groups = []*v1alpha1.ResourceGroup{g}
	n.objects = &o
	for _, s := range n.nodes {
		s.APIChanged()
	}
}

// acknowledge is the leading manager's word that a page is written.
func (n *cluster) acknowledge(token string) {
	o := *replica.Of(n.objects).Apply(n.nodes[1].loop.machine.Journal()).Objects(n.objects.Name)
	o.Cluster = o.Cluster.DeepCopy()
	o.Cluster.Status.JournalWritten = token
	n.objects = &o
	for _, s := range n.nodes {
		s.APIChanged()
	}
}

// start starts the process of an agent.
func (n *cluster) start(id model.NodeID) *node {
	s := n.nodes[id]
	s.first, s.floors = map[model.NodeID]*autonomy.Message{}, map[string]model.Epoch{}
	store := clusterstate.New(clusterstate.Config{
		Cluster: "demo", Now: n.clock.Now, Snapshot: s.Snapshot, Settings: func() *state.Settings { return nil }, API: n,
	})
	store.Subscribe(clusterstate.Subscription{Assignments: s.assignmentsChanged})
	s.Journal = New(Config{
		Log: testr.New(n.t).V(1), NodeName: n.objects.Nodes[id-1].Name, Cluster: "demo", Boot: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC),
		Problems: state.NewProblems(func() {}), State: store, Gate: &store.Gate,
		Clock: &n.clock, Disk: checkedDisk{s.disk, s}, Network: s, Membership: s, Lease: s, Node: s, Epochs: s, Witness: s,
		PreviousDisk: previousOf(s.disk),
	})
	s.Open()
	if s.mute == nil {
		s.pending = s.loop.machine.Pending()
	}
	s.APIChanged()
	return s
}

// realDisk is the agent's file without its write timeout, which would make a restarted node wait for its predecessor's writes.
type realDisk struct {
	state.DiskFile
	writes *sync.WaitGroup
}

func (d realDisk) Background(write func()) { d.writes.Go(write) }

func (d realDisk) Write(raw []byte) error { return state.WriteFileSync(d.Path(), raw) }

// checkedDisk fails while the node's disk is full, and checks that the node applies nothing from a journal that it is still writing.
type checkedDisk struct {
	Disk
	s *node
}

func (d checkedDisk) Write(raw []byte) error {
	s := d.s
	if s.full != nil {
		return s.full
	}
	if written, err := decodeJournal(raw); err != nil || written.Pending {
		if a, from := s.assignment(); a != nil {
			s.net.t.Errorf("node %d obeys %+v of the %s before its journal is on disk (%v)", s.id, a, from, err)
		}
	}
	return d.Disk.Write(raw)
}

func (s *node) Acting() (model.Generation, time.Duration) { return 1, s.net.clock.Now() + time.Minute }
func (s *node) HasBegun(model.Generation) bool            { return !s.beginning }
func (s *node) Linked() map[model.NodeID]bool             { return s.links }

func (s *node) Report(map[string]v1alpha1.ResourceStatus) *autonomy.Report {
	return &autonomy.Report{Agent: &v1alpha1.AgentStatus{
		NodeID: int32(s.id), Generation: 1, Groups: []v1alpha1.AgentGroup{{UID: "u", Epoch: s.epoch, Generation: 1}},
	}}
}

func (s *node) SetPending(_ context.Context, pending bool) error {
	if s.mute == nil {
		s.pending = pending
	}
	return s.mute
}

func (s *node) RaiseFloor(uid string, epoch model.Epoch) error {
	s.floors[uid] = max(s.floors[uid], epoch)
	return nil
}

func (s *node) assignmentsChanged([]*v1alpha1.ResourceGroup) {
	if s.onChange != nil {
		s.onChange()
	}
}

func (n *cluster) Reachable() bool { return n.reaches }

func (n *cluster) Reader() *apicache.Reader {
	return &apicache.Reader{Cache: apicache.NewCopyReader(n.objects, nil).Cache}
}

// Send carries a message, and remembers the first to each node.
func (s *node) Send(to model.NodeID, m *autonomy.Message) {
	s.sent = append(s.sent, to)
	if s.first[to] == nil {
		s.first[to] = m
	}
	if o := s.net.nodes[to]; !s.cut && !o.cut && s.net.view.Has(to) {
		o.Receive(s.id, m)
	}
}

func (n *cluster) install(number uint64, ids ...model.NodeID) {
	n.view = &membership.View{ID: model.ViewID{Number: number, Coordinator: ids[0]}}
	for _, id := range ids {
		n.view.Members = append(n.view.Members, model.Member{ID: id, Generation: 1})
	}
}

// Snapshot is the node's snapshot now.
func (s *node) Snapshot() *state.Snapshot {
	n := s.net
	out := &state.Snapshot{Settings: &state.Settings{Self: s.id, NodeName: s.cfg.NodeName, Autonomy: !s.noAutonomy}}
	out.Self, out.ReachesAPI, out.Pending = model.Member{ID: s.id, Generation: 1}, n.reaches, s.pending
	out.Committed = quorum.NewRecord(1, 1, []model.NodeID{1, 2, 3})
	out.Witness.Holding, out.Witness.Needed = n.holder == s.id, n.needed
	if n.view.Has(s.id) {
		out.View, out.ViewSince, out.Acting, out.ActingUntil = n.view, n.clock.Now(), true, n.clock.Now()+time.Minute
	}
	if n.reaches {
		out.Reporter = n.view.Members[0].ID
	}
	for id, o := range n.nodes {
		if id != s.id && n.view.Has(id) {
			out.Peers = append(out.Peers, membership.PeerStatus{ID: id, Generation: 1, View: n.view, Pending: o.pending, ReachesAPI: n.reaches})
		}
	}
	return out
}

// pass lets time pass.
func (n *cluster) pass(d time.Duration) {
	n.t.Helper()
	for end := n.clock.Now() + d; n.clock.Now() < end; n.clock.Advance(20 * time.Millisecond) {
		for _, id := range []model.NodeID{1, 2, 3} {
			if n.view.Has(id) {
				n.nodes[id].NodeChanged()
				n.nodes[id].Step(n.t.Context())
			}
		}
	}
	for _, s := range n.nodes {
		select {
		case <-s.wake: // as Run would; a test that waits for a wake-up must not get an old one
		default:
		}
	}
}

// api is a reader that stands for what the API server shows.
var apiReader = &apicache.Reader{}

// assignment is the group's assignment as this node is to take it; nil when it may obey none, with from the API server or the journal.
func (s *node) assignment() (a *v1alpha1.Assignment, from string) {
	s.net.t.Helper()
	w, release := s.cfg.Gate.Hold(s.Snapshot(), apiReader)
	defer release()
	switch w {
	case nil:
		return nil, ""
	case apiReader:
		return s.net.objects.Groups[0].Status.Assignment, "API server"
	}
	groups, err := w.Groups("demo")
	if err != nil || len(groups) != 1 {
		s.net.t.Fatalf("%d groups, %v", len(groups), err)
	}
	return groups[0].Status.Assignment, "journal"
}

// lose takes node c, which has the group, out of the view while nobody reaches the API server.
func lose(t *testing.T) *cluster {
	t.Helper()
	n := newCluster(t)
	n.pass(2 * time.Second)
	n.reaches = false
	n.pass(time.Second)
	n.install(9, 1, 2)
	n.pass(time.Second)
	return n
}

// Keep takes what is to be put on the witness. It must be on the node's disk before.
func (s *node) Keep(k *autonomy.Keep) {
	if s.loop.unsaved != nil {
		s.net.t.Errorf("node %d puts on the witness what is not on its disk", s.id)
	}
	s.asked = append(s.asked, k)
}
