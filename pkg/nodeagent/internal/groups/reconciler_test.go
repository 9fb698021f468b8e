package groups

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/agenttest"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/assignment"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/runstate"
	"github.com/quorate/quorate/pkg/snapshot"
)

// TestNewLife: a start adopts, then cleans up; the loss of quorum stops everything before the next life begins (O3).
func TestNewLife(t *testing.T) {
	b := newBench(t)
	b.rec.beginGeneration(t.Context(), b.rec.cfg.Membership.Snapshot())
	b.want(b.monitor.take(), "identity 1.3", "adopt", "clean up")
	if err := b.rec.MayAct(); err == nil {
		t.Error("it may act although the lease was never acting")
	}
	b.stand(4, 0)
	b.rec.beginGeneration(t.Context(), b.rec.cfg.Membership.Snapshot())
	b.want(b.monitor.take(), "view lost", "stop all", "identity 1.4", "clean up")

	// Something is left: the life does not begin.
	b.stand(5, 0)
	b.monitor.leftovers = []monitor.Leftover{{Message: "stuck"}}
	b.rec.beginGeneration(t.Context(), b.rec.cfg.Membership.Snapshot())
	if b.rec.loop.begun != 4 {
		t.Errorf("life %d has begun although something of the one before is left", b.rec.loop.begun)
	}
	if list := b.rec.cfg.Problems.List(); len(list) != 1 || list[0].Reason != state.ProblemLeftover {
		t.Errorf("problems: %+v", list)
	}
}

// TestDeadline: the self-fence deadline counts from when the stop begins, which is later than the end of the lease while a challenge
// is under way (R8).
func TestDeadline(t *testing.T) {
	b := newBench(t)
	b.clock.Advance(5 * time.Second)
	for _, stopAt := range []time.Duration{0, 7 * time.Second} {
		b.setLease(runstate.Lease{KeepingUntil: 5 * time.Second, StopAt: stopAt})
		b.rec.fence(t.Context(), time.Second)
		if want := max(5*time.Second, stopAt) + time.Second; b.monitor.deadline != want {
			t.Errorf("with StopAt %s the deadline is %s, not %s", stopAt, b.monitor.deadline, want)
		}
	}
}

// TestNewLifeBurnt: what the guardian has begun to stop is not adopted (O11).
func TestNewLifeBurnt(t *testing.T) {
	b := newBench(t)
	b.node.invalidated = true
	b.rec.beginGeneration(t.Context(), b.rec.cfg.Membership.Snapshot())
	b.want(b.monitor.take(), "identity 1.3", "clean up")
}

func TestGroups(t *testing.T) {
	g, r := shop()
	b := newBench(t, g, r)
	b.rec.loop.begun = 3
	b.want(b.groups(), "apply g1 run=true epoch=5 resources=1 frozen=false")
	b.want(b.groups()) // nothing has changed

	// A changed spec waits until it is accepted; then it is applied at the same epoch.
	r.Generation, r.Spec.Restart.Threshold = 2, new(int32(1))
	b.update(r)
	b.want(b.groups())
	r.Status.Conditions = agenttest.Accepted(2, metav1.ConditionTrue)
	b.update(r)
	b.want(b.groups(), "apply g1 run=true epoch=5 resources=1 frozen=false")

	// Maintenance freezes.
	g.Spec.Maintenance = true
	b.update(g)
	b.want(b.groups(), "apply g1 run=true epoch=5 resources=1 frozen=true")
	g.Spec.Maintenance = false

	// A withdrawal of a view that is not ours yet waits (R10).
	g.Status.Assignment = &v1alpha1.Assignment{Epoch: 6, ViewID: v1alpha1.ViewID{Number: 8}}
	b.update(g)
	b.want(b.groups())
	b.stand(3, 8)
	b.rec.reportView(t.Context())
	b.want(b.monitor.take(), "view 8/1")
	b.want(b.groups(), "apply g1 run=false epoch=6 resources=0 frozen=false")
}

// TestCacheIsReplaced: what happened while the API server was out of reach is in the next cache only, which may take the place of the last one
// while a pass goes on; that pass has not looked at it with the old one.
func TestCacheIsReplaced(t *testing.T) {
	g, r := shop()
	before, now := newBench(t), newBench(t, g, r)
	k := before.rec
	k.loop.begun = 3
	usable := k.cfg.Objects() != nil // a pass has begun
	k.cfg.Objects = now.rec.cfg.Objects
	k.Touch(nil)
	k.reconcileGroups(t.Context(), usable)
	before.want(before.monitor.take(), "apply g1 run=true epoch=5 resources=1 frozen=false")
}

// TestNotObeyedIsNotForgotten: what was touched while nobody could be obeyed is looked at later.
func TestNotObeyedIsNotForgotten(t *testing.T) {
	g, r := shop()
	b := newBench(t, g, r)
	b.rec.loop.begun = 3
	b.rec.Touch(g)
	b.rec.reconcileGroups(t.Context(), false)
	b.want(b.monitor.take())
	b.rec.reconcileGroups(t.Context(), true)
	b.want(b.monitor.take(), "apply g1 run=true epoch=5 resources=1 frozen=false")
}

// TestVanished: a group that only the cache has lost goes on; one that is really gone is stopped (O11).
func TestVanished(t *testing.T) {
	g, r := shop()
	b := newBench(t, g, r)
	b.rec.loop.begun = 3
	b.groups()
	b.monitor.reports = []monitor.GroupReport{{Group: resourcetype.Identity{UID: "g1", Namespace: "demo", Name: "shop"}}}
	*b.lies = true
	b.want(b.groups())
	if err := b.api.Delete(t.Context(), g); err != nil {
		t.Fatal(err)
	}
	b.want(b.groups(), "forget g1")
	*b.lies = false

	// Made again under the same name: another group.
	again, _ := shop()
	again.UID, again.ResourceVersion = types.UID("g2"), ""
	if err := b.api.Create(t.Context(), again); err != nil {
		t.Fatal(err)
	}
	b.want(b.groups(), "forget g1", "apply g2 run=true epoch=5 resources=1 frozen=false")
}

// TestForeignCluster: an API that speaks of another cluster is not obeyed, and the node says why.
func TestForeignCluster(t *testing.T) {
	g, r := shop()
	b := newBench(t, g, r)
	b.rec.loop.begun = 3
	b.settings.ClusterID = "00000000000000bb"
	b.rec.pass(t.Context())
	for _, call := range b.monitor.take() {
		if call != "view 7/1" {
			t.Errorf("the monitor was told %q", call)
		}
	}
	list := b.rec.cfg.Problems.List()
	if len(list) != 1 || list[0].Reason != v1alpha1.ProblemWrongCluster {
		t.Errorf("problems: %+v", list)
	}
}

// TestKeeperObeysJournal: while a journal is pending its assignments are obeyed, those of the API server are not, nothing is taken for deleted,
// and no API server is needed. With shut orders nothing is told to the monitor, and what has waited is looked at after them.
func TestKeeperObeysJournal(t *testing.T) {
	g, r := shop()
	b := newBench(t, g, r)
	there, ours := g.DeepCopy(), g.DeepCopy()
	ours.Status.Assignment.Epoch = 600
	copied := &snapshot.Objects{
		Name: "demo", Groups: []*v1alpha1.ResourceGroup{ours}, Resources: []*v1alpha1.Resource{r},
		Cluster: &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo"}},
		Nodes:   []*v1alpha1.Node{{ObjectMeta: metav1.ObjectMeta{Name: "node-a"}, Spec: v1alpha1.NodeSpec{ClusterName: "demo"}}},
	}
	b.rec.loop.begun = 3
	gate := b.gate
	gate.Close()
	b.want(b.groups())
	if !gate.Set(&assignment.Source{Pending: true, Journal: apicache.NewCopyReader(copied, agenttest.Server{Client: b.api})}) {
		t.Error("nobody is told that somebody was refused")
	}
	b.want(b.groups(), "apply g1 run=true epoch=600 resources=1 frozen=false")
	there.Status.Assignment.Epoch = 700
	b.update(there)
	b.want(b.groups())
	b.monitor.reports = []monitor.GroupReport{{Group: resourcetype.Identity{UID: "gone", Namespace: "demo", Name: "shop"}}}
	b.rec.Touch(nil)
	b.rec.reconcileGroups(t.Context(), false)
	b.want(b.monitor.take())
	b.monitor.reports = nil
	gate.Set(&assignment.Source{UseAPI: true})
	b.want(b.groups(), "apply g1 run=true epoch=700 resources=1 frozen=false")
}

// TestWaitCountsFromActing: a view may be installed long before this node acts in it, and until then a node that it lacks may have its
// quorum: the wait for that node's deadline counts from when this one first acts (O4).
func TestWaitCountsFromActing(t *testing.T) {
	b := newBench(t)
	b.rec.loop.begun = 3
	installed := b.clock.Now()
	stand := func(acting bool) {
		self := model.Member{ID: 1, Generation: 3}
		b.node.current.Store(&state.Snapshot{Settings: b.settings, Status: membership.Status{
			Self: self, Acting: acting, Keeping: acting, ViewSince: installed,
			View: &membership.View{ID: model.ViewID{Number: 9, Coordinator: 1}, Members: []model.Member{self}},
		}})
	}
	stand(false)
	b.rec.reportView(t.Context())
	if len(b.monitor.views) != 0 {
		t.Fatalf("the monitor was told of a view in which this node does not act: %+v", b.monitor.views)
	}
	b.clock.Advance(20 * time.Millisecond)
	acts := b.clock.Now()
	stand(true)
	b.rec.reportView(t.Context())
	b.rec.reportView(t.Context())
	if len(b.monitor.views) != 1 {
		t.Fatalf("the monitor was told %+v, want the view once", b.monitor.views)
	}
	if at := b.monitor.views[0].At; at < acts {
		t.Errorf("the wait counts from %v, %v before this node acted", at, acts-at)
	}
}
