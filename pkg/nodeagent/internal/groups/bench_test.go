package groups

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-logr/logr/testr"
	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/agenttest"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/assignment"
	"github.com/quorate/quorate/pkg/nodeagent/internal/enrol"
	"github.com/quorate/quorate/pkg/nodeagent/internal/member"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/runstate"
)

// fakeMonitor writes down what it is told.
type fakeMonitor struct {
	calls     []string
	views     []lifecycle.View
	reports   []monitor.GroupReport
	leftovers []monitor.Leftover
	refuse    error
	// deadline is what StopAll was called with, stuck what it returns; stopping is called in it.
	deadline time.Duration
	stuck    []monitor.Leftover
	stopping func()
}

func (m *fakeMonitor) note(format string, args ...any) {
	m.calls = append(m.calls, fmt.Sprintf(format, args...))
}

func (m *fakeMonitor) SetIdentity(node model.NodeID, generation model.Generation, _ string) error {
	m.note("identity %d.%d", node, generation)
	return nil
}

func (m *fakeMonitor) Adopt() ([]resourcetype.Identity, error) { m.note("adopt"); return nil, nil }

func (m *fakeMonitor) CleanUp(context.Context) []monitor.Leftover {
	m.note("clean up")
	return m.leftovers
}

func (m *fakeMonitor) Apply(d monitor.GroupDesired) error {
	m.note("apply %s run=%v epoch=%d resources=%d frozen=%v", d.Group.UID, d.Run, d.Epoch, len(d.Resources), d.Frozen)
	return m.refuse
}

func (m *fakeMonitor) Forget(uid string) { m.note("forget %s", uid) }

func (m *fakeMonitor) ViewInstalled(v lifecycle.View) {
	m.note("view %s", v.ID)
	m.views = append(m.views, v)
}

func (m *fakeMonitor) ViewLost() { m.note("view lost") }

func (m *fakeMonitor) SetFencing(lifecycle.Fencing) {}

func (m *fakeMonitor) Reports() []monitor.GroupReport { return m.reports }

func (m *fakeMonitor) Named(namespace, name string) []monitor.GroupReport {
	return slices.DeleteFunc(slices.Clone(m.reports), func(r monitor.GroupReport) bool { return r.Group.Namespace != namespace || r.Group.Name != name })
}

func (m *fakeMonitor) Active() bool { return false }

func (m *fakeMonitor) StopAll(_ context.Context, deadline time.Duration) []monitor.Leftover {
	m.note("stop all")
	m.deadline = deadline
	if m.stopping != nil {
		m.stopping()
		m.stopping = nil
	}
	return m.stuck
}

func (m *fakeMonitor) take() []string {
	calls := m.calls
	m.calls = nil
	return calls
}

// fakeNode is the rest of the agent, as far as the reconciler sees it.
type fakeNode struct {
	current atomic.Pointer[state.Snapshot]
	// ready is the last generation that was made ready.
	ready       atomic.Uint64
	invalidated bool
}

func (n *fakeNode) Snapshot() *state.Snapshot { return n.current.Load() }

func (n *fakeNode) SetReady(_ context.Context, generation model.Generation) error {
	n.ready.Store(uint64(generation))
	return nil
}

func (n *fakeNode) Invalidated(model.Generation) bool       { return n.invalidated }
func (*fakeNode) Unlock() error                             { return nil }
func (*fakeNode) Reconciling(int) time.Duration             { return 0 }
func (*fakeNode) Reconciled()                               {}
func (*fakeNode) GenerationBegan([]monitor.GroupReport)     {}
func (*fakeNode) ResourcesDeparted(*v1alpha1.ResourceGroup) {}

// stand publishes a snapshot of node 1 in a generation and a view; view 0 is none.
func (n *fakeNode) stand(settings *state.Settings, generation model.Generation, view uint64) {
	s := &state.Snapshot{Settings: settings, Status: membership.Status{Self: model.Member{ID: 1, Generation: generation}}}
	if view != 0 {
		s.Acting, s.Keeping = true, true
		s.View = &membership.View{ID: model.ViewID{Number: view, Coordinator: 1}, Members: []model.Member{s.Self}}
	}
	n.current.Store(s)
}

// enrolling is the membership loop as the enroller sees it. No test here gets as far as changing it.
type enrolling struct {
	enrol.Membership
	node *fakeNode
}

func (e enrolling) Snapshot() *state.Snapshot { return e.node.Snapshot() }

// fakeConfig connects a reconciler to the fakes. The caller adds the lease, the enroller and the objects.
func fakeConfig(t *testing.T, clock Clock, node *fakeNode, m Monitor) Config {
	return Config{
		Log: testr.New(t), NodeName: "node-a", Cluster: "demo", Problems: state.NewProblems(func() {}), Evacuation: &state.Evacuation{},
		Clock: clock, Membership: node, Guardian: node, Observer: node, Monitor: m, Assignments: &assignment.Gate{},
		PeersShuttingDown: func() []*v1alpha1.AgentStatus { return nil },
		JournalAnnounced:  func() bool { return true }, ResetHost: func([]monitor.Leftover) {},
		Proofs: func(context.Context) (fenced, confirmed map[model.Member]bool, err error) { return nil, nil, nil },
	}
}

// bench is a reconciler with a real lease and enroller, and fakes for everything else.
type bench struct {
	t        *testing.T
	rec      *Reconciler
	clock    *agenttest.Clock
	node     *fakeNode
	monitor  *fakeMonitor
	gate     *assignment.Gate
	settings *state.Settings
	runDir   string
	api      client.WithWatch
	lies     *bool // the cache hides the group although it is there
}

func newBench(t *testing.T, objects ...client.Object) *bench {
	t.Helper()
	b := &bench{
		t: t, clock: &agenttest.Clock{}, node: &fakeNode{}, monitor: &fakeMonitor{}, gate: &assignment.Gate{}, runDir: t.TempDir(), lies: new(false),
		settings: &state.Settings{Cluster: "demo", ClusterID: "00000000000000aa", NodeName: "node-a", Self: 1, SelfFence: time.Second},
	}
	b.api = agenttest.NewClient(t, append(objects,
		&v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo"}, Status: v1alpha1.ClusterStatus{ClusterID: "00000000000000aa"}},
		&v1alpha1.Node{
			ObjectMeta: metav1.ObjectMeta{Name: "node-a"}, Spec: v1alpha1.NodeSpec{ClusterName: "demo"}, Status: v1alpha1.NodeStatus{ID: 1},
		})...)
	cached := interceptor.NewClient(b.api, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, obj client.Object, opts ...client.GetOption) error {
			if _, group := obj.(*v1alpha1.ResourceGroup); group && *b.lies {
				key.Name += "-hidden"
			}
			return c.Get(ctx, key, obj, opts...)
		},
	})
	cfg := fakeConfig(t, b.clock, b.node, b.monitor)
	cfg.Assignments = b.gate
	cfg.Objects = func() *apicache.Reader {
		return &apicache.Reader{Cache: agenttest.Cache{Reader: cached}, Server: agenttest.Server{Client: b.api}}
	}
	b.rec = New(cfg)
	files := &state.Files{StateDir: t.TempDir(), RunDir: b.runDir}
	if err := files.SavePersistent(&membership.Persistent{Generation: 3}); err != nil {
		t.Fatal(err)
	}
	b.rec.cfg.Enroller = enrol.New(enrol.Config{
		Log: cfg.Log, Now: b.clock.Now, NodeName: cfg.NodeName, Cluster: cfg.Cluster, Files: files,
		Stored: b.settings, Problems: cfg.Problems, Membership: enrolling{node: b.node}, Workloads: b.rec,
	})
	b.setLease(runstate.Lease{})
	b.stand(3, 7)
	return b
}

// setLease gives the reconciler a lease that an earlier agent of this boot has left.
func (b *bench) setLease(content runstate.Lease) {
	b.t.Helper()
	file, err := runstate.OpenLease(b.runDir)
	if err != nil {
		b.t.Fatal(err)
	}
	content.BootID = "boot"
	if err := errors.Join(file.Write(content), file.Close()); err != nil {
		b.t.Fatal(err)
	}
	lease, err := member.OpenLease(b.runDir, "boot", b.clock.Now, b.rec.cfg.Log)
	if err != nil {
		b.t.Fatal(err)
	}
	b.t.Cleanup(func() { _ = lease.Close() })
	b.rec.cfg.Lease = lease
}

// lease returns what the guardian would read.
func (b *bench) lease() runstate.Lease {
	b.t.Helper()
	content, err := runstate.ReadLease(b.runDir)
	if err != nil {
		b.t.Fatal(err)
	}
	return content
}

func (b *bench) stand(generation model.Generation, view uint64) {
	b.node.stand(b.settings, generation, view)
}

// groups looks at all groups and returns what the monitor was told.
func (b *bench) groups() []string {
	b.t.Helper()
	b.rec.Touch(nil)
	b.rec.reconcileGroups(b.t.Context(), b.rec.cfg.Objects() != nil)
	return b.monitor.take()
}

func (b *bench) update(obj client.Object) {
	b.t.Helper()
	spec := obj.DeepCopyObject().(client.Object)
	if err := b.api.Update(b.t.Context(), spec); err != nil {
		b.t.Fatal(err)
	}
	obj.SetResourceVersion(spec.GetResourceVersion())
	if err := b.api.Status().Update(b.t.Context(), obj); err != nil {
		b.t.Fatal(err)
	}
}

func (b *bench) want(got []string, want ...string) {
	b.t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		b.t.Errorf("the monitor was told (-want +got):\n%s", diff)
	}
}

func shop() (*v1alpha1.ResourceGroup, *v1alpha1.Resource) {
	g := &v1alpha1.ResourceGroup{
		ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "shop", UID: "g1"}, Spec: v1alpha1.ResourceGroupSpec{ClusterName: "demo"},
	}
	g.Status.Assignment = &v1alpha1.Assignment{Node: "node-a", NodeID: 1, Generation: 3, Epoch: 5, ViewID: v1alpha1.ViewID{Number: 7}}
	r := &v1alpha1.Resource{
		ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "ip", UID: "r1", Generation: 1},
		Spec:       v1alpha1.ResourceSpec{GroupName: "shop", Type: v1alpha1.TypeIPAddress},
	}
	r.Status.Conditions = agenttest.Accepted(1, metav1.ConditionTrue)
	return g, r
}
