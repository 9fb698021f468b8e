package e2e

import (
	"context"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// A host dies: its group goes on elsewhere, where the plugin has said it would, with all that it had acknowledged, and comes back when the
// host does.
func TestHostKill(t *testing.T) {
	c := bed.Begin(t)
	leadFromNodeB(c)
	before, there := c.Ask(shop), foretold(c, shop, "node-a")
	p, checkNews := c.Watch(shop), keepsRunning(c, news)
	c.PowerCut("node-a")
	g := movedFrom(c, shop, "node-a")
	time.Sleep(time.Second)
	report := stop(t, p)
	if len(report.Outages) != 1 {
		t.Errorf("want one outage, got %+v", report.Outages)
	}
	if g.Status.Assignment.Node != there {
		t.Errorf("went to %s; kubectl quorate simulate had said %q", g.Status.Assignment.Node, there)
	}
	explained(c, shop, there, "node-a")
	replayed(c, shop, there)
	if after := c.Ask(shop); after.Count < before.Count+report.Good {
		t.Errorf("counted %d, then acknowledged %d, now at %d: acknowledged visits are lost", before.Count, report.Good, after.Count)
	}
	checkNews()
	want := map[string]v1alpha1.ProofType{"shop-disk": v1alpha1.ProofReservationPreempted, "shop-ip": v1alpha1.ProofAddressLeaseExpired}
	for _, proof := range g.Status.LastFailover.Proofs {
		if w, ok := want[proof.Resource]; ok && w != proof.Type {
			t.Errorf("proof of %s is %s, want %s", proof.Resource, proof.Type, w)
		}
		delete(want, proof.Resource)
	}
	if len(want) > 0 {
		t.Errorf("no proof for %v in %+v", want, g.Status.LastFailover.Proofs)
	}
	c.Rejoin("node-a")
	c.AwaitOnline(shop.Group, "node-a")
}

// leadFromNodeB makes sure that a manager decides about the loss of node-a. If the leader died with it, the hosts would (J12).
func leadFromNodeB(c *e2etest.Test) {
	c.Helper()
	c.Must(c.StopProcess(c.Ctx, "node-a", "manager"))
	c.Await("the manager on node-b leads", func(ctx context.Context) (bool, string, error) {
		leader, err := c.Cluster.Leader(ctx, v1alpha1.SystemNamespace)
		return leader == "node-b", leader, err
	})
	c.Must(c.StartProcess(c.Ctx, "node-a", "manager"))
}

// The host of the leading manager dies, with a group on it: the other manager leads at once.
func TestLeaderHostKill(t *testing.T) {
	c := bed.Begin(t)
	leader, err := c.Cluster.Leader(c.Ctx, v1alpha1.SystemNamespace)
	c.Must(err)
	victim := shop
	if leader == news.Home {
		victim = news
	}
	if victim.Home != leader {
		t.Fatalf("the leading manager is on %q, where no group is", leader)
	}
	p := c.Watch(victim)
	c.PowerCut(leader)
	movedFrom(c, victim, leader)
	time.Sleep(500 * time.Millisecond)
	for _, o := range stop(t, p).Outages {
		t.Logf("outage %s", o.Length)
		if o.Length > 6*time.Second {
			t.Errorf("the failover took %s: the standby waited for the Lease to run out", o.Length)
		}
	}
	now, err := c.Cluster.Leader(c.Ctx, v1alpha1.SystemNamespace)
	c.Must(err)
	if now == leader {
		t.Errorf("%s still leads", leader)
	}
}

// A host that is frozen loses its groups; when it thaws, it serves nothing, and cleans up.
func TestFrozenHost(t *testing.T) {
	c := bed.Begin(t)
	p := c.Watch(shop)
	c.Must(c.Freeze(c.Ctx, "node-a"))
	g := movedFrom(c, shop, "node-a")
	c.Must(c.Thaw(c.Ctx, "node-a"))
	time.Sleep(2 * time.Second)
	// The probe must not stop in the middle of the failback, or it cannot tell who ends that outage.
	c.AwaitUp("node-a")
	c.AwaitOnline(shop.Group, "node-a")
	c.Await("node-a serves shop again", func(ctx context.Context) (bool, string, error) {
		v, err := c.Visit(ctx, shop)
		return v.Host == "node-a", v.Host, err
	})
	time.Sleep(500 * time.Millisecond)
	report := stop(t, p)
	if len(report.Outages) == 0 || report.Outages[0].HostAfter != g.Status.Assignment.Node {
		t.Errorf("want an outage, ended by %s; got %+v", g.Status.Assignment.Node, report.Outages)
	}
	for _, o := range report.Outages[min(1, len(report.Outages)):] {
		// It rejoins with nothing running, so shop may fail back in this time; anything else is what must not be.
		if o.HostBefore != g.Status.Assignment.Node || o.HostAfter != "node-a" {
			t.Errorf("another outage than that of a failback: %+v", o)
		}
	}
}

// A host that hears nobody stops within its deadline, although clients still reach it; another takes over.
func TestIsolation(t *testing.T) {
	c := bed.Begin(t)
	before := c.Ask(news)
	p := c.Watch(news)
	c.Must(c.Cut(c.Ctx, lab.Link{A: "node-b", B: "all", Network: "all"}))
	cut := time.Now()
	nothingLeft(c, news.Address, "/srv/quorate/news", "node-b")
	t.Logf("silent and stopped %s after the cut", time.Since(cut))
	g := movedFrom(c, news, "node-b")
	time.Sleep(500 * time.Millisecond)
	report := stop(t, p)
	if len(report.Outages) != 1 {
		t.Errorf("want one outage, got %+v", report.Outages)
	}
	if after := c.Ask(news); after.Count < before.Count+report.Good || after.Host != g.Status.Assignment.Node {
		t.Errorf("after %+v and %d answers: %+v", before, report.Good, after)
	}
	c.Must(c.Heal(c.Ctx, lab.Link{A: "node-b", B: "all", Network: "all"}))
	c.AwaitUp("node-b")
	c.AwaitOnline(news.Group, "node-b")
}

// One of two heartbeat networks is lost: nothing moves, and the Cluster says which network is down.
func TestSingleNetworkLoss(t *testing.T) {
	c := bed.Begin(t)
	before := epochs(c)
	a, b := c.Watch(shop), c.Watch(news)
	for _, host := range hosts {
		c.Must(c.Cut(c.Ctx, lab.Link{A: host, B: "all", Network: "hb"}))
	}
	time.Sleep(4 * time.Second)
	quiet(t, shop, a)
	quiet(t, news, b)
	if after := epochs(c); after != before {
		t.Errorf("moved: %s before, %s after", before, after)
	}
}

// One direction between two hosts is lost on all networks: all pairs of a view must hear each other, so one of the two leaves;
// every group is served from one place and ends Online.
func TestOneWayCut(t *testing.T) {
	c := bed.Begin(t)
	c.Must(c.Cut(c.Ctx, lab.Link{A: "node-b", B: "node-a", OneWay: true}))
	time.Sleep(5 * time.Second)
	for _, s := range []site{shop, news} {
		c.AwaitOnline(s.Group, "")
		oneInstance(c, s)
		c.Ask(s)
	}
}
