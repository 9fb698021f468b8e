package e2e

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// The owner's cable to the clients' network comes out: its heartbeats go on over the other network, and its group goes where clients can
// reach it. The host stays a member, and keeps nothing of the group.
func TestCableOut(t *testing.T) {
	c := bed.Begin(t)
	create(c)
	c.Must(c.CableOut(c.Ctx, extraSite.Home, "lan", true))
	g := movedFrom(c, extraSite, extraSite.Home)
	if g.Status.Assignment.Reason != "ResourceFailed" {
		t.Errorf("it was moved for %s", g.Status.Assignment.Reason)
	}
	c.Ask(extraSite)
	nothingLeft(c, extraSite.Address, "/srv/quorate/extra", extraSite.Home)
	c.AwaitUp(hosts...)
	c.Must(c.CableOut(c.Ctx, extraSite.Home, "lan", false))
}

// anew deletes a group of the samples and makes it again: for hours it would not fail back to where it has failed, whatever is mended since.
func anew(c *e2etest.Test, sample string, s site) {
	c.Helper()
	manifests := c.ReadFile(filepath.Join(samples, sample))
	c.Delete(manifests)
	c.Apply(manifests)
	c.Within(e2etest.DampingLimit).AwaitOnline(s.Group, s.Home)
}

// The clients' network is gone on every host, as with a switch that is dead: there is nowhere to go. The groups stay where they are,
// without spending their failover threshold, until the network is back.
func TestNoCableAnywhere(t *testing.T) {
	e2etest.Long(t)
	c := bed.Begin(t)
	c.Defer(func(c *e2etest.Test) {
		for _, host := range hosts {
			c.Must(c.CableOut(c.Ctx, host, "lan", false))
		}
		anew(c, "20-shop.yaml", shop)
		anew(c, "21-news.yaml", news)
	})
	for _, host := range hosts {
		c.Must(c.CableOut(c.Ctx, host, "lan", true))
	}
	c.AwaitGroup(shop.Group, "given up", func(g *v1alpha1.ResourceGroup) bool { return g.Status.State == v1alpha1.GroupFailed })
	last := epochs(c)
	for rounds := 0; ; rounds++ {
		time.Sleep(8 * time.Second)
		now := epochs(c)
		if now == last {
			break
		}
		t.Logf("%s", now)
		if last = now; rounds == 6 {
			t.Fatal("the groups are moved without end")
		}
	}
	// The switch is mended: nobody waits for the retry period, which is an hour.
	mended := time.Now()
	for _, host := range hosts {
		c.Must(c.CableOut(c.Ctx, host, "lan", false))
	}
	for _, s := range []site{shop, news} {
		c.Within(e2etest.DampingLimit).AwaitOnline(s.Group, "")
		c.Ask(s)
	}
	t.Logf("all answer %s after the switch was mended", time.Since(mended).Round(100*time.Millisecond))
}

// lanCut cuts everybody on the clients' network off from the host, with its link up: as when the switch's uplink or its VLAN is gone.
func lanCut(c *e2etest.Test, host string, cut bool) {
	c.Helper()
	change := c.Heal
	if cut {
		change = c.Cut
	}
	for _, other := range []string{"all", "client"} {
		c.Must(change(c.Ctx, lab.Link{A: host, B: other, Network: "lan"}))
	}
}

// Nobody is heard on the clients' network by the owner any more, though its link is up: its group goes where clients can reach it, and
// what the other hosts own stays where it is.
func TestNetworkDeadBehindTheLink(t *testing.T) {
	c := bed.Begin(t)
	create(c)
	c.AwaitReach(v1alpha1.NetworkReached, hosts...)
	before := epochs(c)
	began := time.Now()
	lanCut(c, extraSite.Home, true)
	g := movedFrom(c, extraSite, extraSite.Home)
	c.Ask(extraSite)
	t.Logf("answered elsewhere %s after the network was lost", time.Since(began).Round(100*time.Millisecond))
	if g.Status.Assignment.Reason != "ResourceFailed" {
		t.Errorf("it was moved for %s", g.Status.Assignment.Reason)
	}
	c.AwaitReach(v1alpha1.NetworkIsolated, extraSite.Home)
	nothingLeft(c, extraSite.Address, "/srv/quorate/extra", extraSite.Home)
	c.AwaitUp(hosts...)
	if now := epochs(c); now != before {
		t.Errorf("other groups have moved: %s before, %s after", before, now)
	}
	lanCut(c, extraSite.Home, false)
	c.AwaitReach(v1alpha1.NetworkReached, extraSite.Home)
}

// The switch of the clients' network is dead for all, with all links up: it is nowhere better than where it is, so nothing fails.
func TestNetworkDeadForAll(t *testing.T) {
	e2etest.Long(t)
	c := bed.Begin(t)
	c.AwaitReach(v1alpha1.NetworkReached, hosts...)
	before := epochs(c)
	for _, host := range hosts {
		lanCut(c, host, true)
	}
	c.AwaitReach(v1alpha1.NetworkIsolated, hosts...)
	time.Sleep(longer(isolationReaction, isolationReaction+5*time.Second))
	for _, s := range []site{shop, news} {
		g := c.Group(s.Group)
		if g.Status.State != v1alpha1.GroupOnline {
			t.Errorf("group %s is %s", s.Group, g.Status.State)
		}
	}
	for _, host := range hosts {
		lanCut(c, host, false)
	}
	c.AwaitReach(v1alpha1.NetworkReached, hosts...)
	c.Ask(shop)
	c.Ask(news)
	if now := epochs(c); now != before {
		t.Errorf("groups have moved: %s before, %s after", before, now)
	}
}
