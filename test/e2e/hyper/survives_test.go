package hyper

import (
	"context"
	"testing"
	"time"

	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab/protocol"
)

// gather moves etcd's leader and the leading manager to a host.
func gather(c *e2etest.Test, host string) {
	c.Helper()
	for _, h := range c.Hosts {
		if h != host {
			c.Must(c.StopProcess(c.Ctx, h, "manager"))
		}
	}
	leads(c, host)
	for _, h := range c.Hosts {
		c.Must(c.StartProcess(c.Ctx, h, "manager"))
	}
	// A manager that has just started knows nothing yet: a standby that could not take over at once would prove something else.
	time.Sleep(2 * time.Second)
	c.Must(c.LeadEtcd(c.Ctx, host))
	leads(c, host)
	servers, err := c.APIServers(c.Ctx)
	c.Must(err)
	for _, s := range servers {
		if s.LeadsEtcd != (s.Host == host) {
			c.Fatalf("etcd's leader is not on %s: %+v", host, servers)
		}
	}
}

// leads waits until the manager of a host leads.
func leads(c *e2etest.Test, host string) {
	c.Helper()
	c.Await("the manager of "+host+" leads", func(ctx context.Context) (bool, string, error) {
		leader, err := c.Cluster.Leader(ctx, protocol.Namespace)
		return leader == host, leader + " leads", err
	})
}

// Power cut of the host that has etcd's leader, the leading manager and a group, all at once. The API goes on with the two others. The group is
// served again, the host boots, its part of the control plane comes up by itself, and the group fails back.
func TestBusiestHostDies(t *testing.T) {
	c := bed.Begin(t)
	gather(c, "node-a")
	cl, other := watch(c, shop), watch(c, news)
	cut, err := c.Kill(c.Ctx, "node-a")
	c.Must(err)
	host := c.Served(shop, "node-a").Host
	time.Sleep(time.Second)
	waited := cl.wentOver(c, "node-a", host)
	failedOver(c, shop, "node-a", host)
	written(c, "node-b", "node-c")
	t.Logf("the busiest host died at %s: its clients waited %s, and after %s all of it was in the API", cut.Cut.Wall.Format("15:04:05.000"), waited,
		time.Since(cut.Cut.Wall).Round(time.Millisecond))
	other.quiet(c)
	leader, err := c.Cluster.Leader(c.Ctx, protocol.Namespace)
	if err != nil || leader == "node-a" {
		t.Errorf("the leading manager is on %q (%v)", leader, err)
	}
	c.Rejoin("node-a")
	serving(c, c.Hosts...)
	c.AwaitOnline(shop.Group, "node-a")
}

// One host's etcd ends, and in the same instant another host dies: the servers that are left answer, but have no majority, which is as good as
// none. When both are back, so is the API, by itself.
func TestMajorityDies(t *testing.T) {
	c := bed.Begin(t)
	cl := watch(c, shop)
	ended := make(chan error, 1)
	go func() { ended <- c.StopProcess(c.Ctx, "node-b", "etcd") }()
	c.PowerCut("node-a")
	c.Must(<-ended)
	host := c.Served(shop, "node-a").Host
	time.Sleep(time.Second)
	cl.wentOver(c, "node-a", host)
	c.AwaitJournal(true, "node-b", "node-c")
	servers, err := c.APIServers(c.Ctx)
	c.Must(err)
	for _, s := range servers {
		if s.Ready {
			t.Errorf("an API server is ready without a majority of etcd: %+v", s)
		}
	}
	pid, cl := process(c, shop, host), watch(c, shop)
	c.Must(c.StartProcess(c.Ctx, "node-b", "etcd"))
	serving(c, "node-b", "node-c")
	failedOver(c, shop, "node-a", host)
	written(c, "node-b", "node-c")
	time.Sleep(2 * time.Second)
	cl.quiet(c)
	if now := process(c, shop, host); now != pid {
		t.Errorf("the catching up has restarted %s: process %s, then %s", shop.Group, pid, now)
	}
	c.PowerOn("node-a")
	c.AwaitOnline(shop.Group, "node-a")
}
