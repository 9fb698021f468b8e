package e2e

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// killProcess ends the site's process and waits until another answers.
func killProcess(c *e2etest.Test, s site) {
	c.Helper()
	host, pid := oneInstance(c, s)
	c.Host(host).Exec("kill", "-9", fmt.Sprint(pid))
	c.Within(20*time.Second).Await("another process answers", func(ctx context.Context) (bool, string, error) {
		out, err := c.Exec(ctx, "client", "curl", "-sS", "--max-time", "1", s.URL+"healthz")
		if err != nil {
			return false, out, err
		}
		for _, h := range hosts {
			if now, err := c.Exec(ctx, h, "pgrep", "-f", "quorate-visits.*"+s.Address); err == nil {
				return h != host || now != fmt.Sprintf("%d\n", pid), now, nil
			}
		}
		return false, "no process", nil
	})
}

// A process that dies is restarted in place up to the threshold (3 in 15 minutes); the next death is a failover.
func TestProcessKillPastThreshold(t *testing.T) {
	c := bed.Begin(t)
	create(c)
	for range 3 {
		killProcess(c, extraSite)
		g := c.Group("extra")
		if g.Status.Assignment.Node != "node-c" {
			t.Fatalf("moved to %s before the threshold", g.Status.Assignment.Node)
		}
	}
	killProcess(c, extraSite)
	c.AwaitGroup("extra", "failed over for its resource", func(g *v1alpha1.ResourceGroup) bool {
		return g.Status.State == v1alpha1.GroupOnline && g.Status.Assignment.Node != "node-c" && g.Status.Assignment.Reason == "ResourceFailed"
	})
	nothingLeft(c, extraSite.Address, "/srv/quorate/extra", "node-c")
}

// A disk that fails on one host takes its group to another.
func TestDiskFailure(t *testing.T) {
	c := bed.Begin(t)
	create(c)
	c.Must(c.DiskFail(c.Ctx, "node-c", 0))
	c.AwaitGroup("extra", "online elsewhere", func(g *v1alpha1.ResourceGroup) bool {
		return g.Status.State == v1alpha1.GroupOnline && g.Status.Assignment.Node != "node-c"
	})
	c.Ask(extraSite)
	c.Must(c.DiskHeal(c.Ctx, "node-c", 0))
}

// The API server is gone for a while: everything keeps running.
func TestAPIOutage(t *testing.T) {
	c := bed.Begin(t)
	before := epochs(c)
	checkShop, checkNews := keepsRunning(c, shop), keepsRunning(c, news)
	c.Must(c.StopAPI(c.Ctx))
	time.Sleep(6 * time.Second)
	c.Must(c.StartAPI(c.Ctx))
	c.Await("the API answers", func(ctx context.Context) (bool, string, error) {
		_, err := c.Cluster.Group(ctx, shop.Group)
		return err == nil, "", err
	})
	time.Sleep(3 * time.Second)
	checkShop()
	checkNews()
	if after := epochs(c); after != before {
		t.Errorf("moved: %s before, %s after", before, after)
	}
}

// Both managers are killed and come back: nothing moves, and a failover works afterwards.
func TestManagersRestarted(t *testing.T) {
	c := bed.Begin(t)
	before := epochs(c)
	checkShop := keepsRunning(c, shop)
	for _, host := range []string{"node-a", "node-b"} {
		c.Host(host).Exec("pkill", "-9", "-f", "quorate-manager")
	}
	time.Sleep(3 * time.Second)
	checkShop()
	if after := epochs(c); after != before {
		t.Errorf("moved: %s before, %s after", before, after)
	}
	c.Move(shop.Group, "node-c")
}
