package hyper

import (
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// Two hosts and a disk witness, and the only API server is on the host that dies, with a group. The other host has the witness's vote, decides
// by itself, and serves both groups. When the host boots, its API server comes up with it, and gets what happened; the group fails back.
func TestHostWithTheOnlyAPIDies(t *testing.T) {
	options := lab.Options{Name: "solo", Hosts: 2, APIOnHosts: 1}
	c := e2etest.Up(t, e2etest.Suite{Options: options, Samples: "two-node", Sites: e2etest.Demo, Timeout: 6 * time.Minute, Prepare: allow}).Begin(t)

	cl := watch(c, shop)
	began := time.Now()
	c.PowerCut("node-a")
	if host := c.Served(shop, "node-a").Host; host != "node-b" {
		t.Fatalf("%s is served by %s", shop.Group, host)
	}
	time.Sleep(3 * time.Second) // the host records the outcome later, and must do so during the outage
	cl.wentOver(c, "node-a", "node-b")
	if host := c.Visited(news).Host; host != "node-b" {
		t.Errorf("%s is served by %s", news.Group, host)
	}
	c.AwaitJournal(true, "node-b")
	pid := process(c, news, "node-b")

	back := time.Now()
	c.PowerOn("node-a")
	c.Within(2 * recovery).AwaitUp(c.Hosts...)
	written(c, c.Hosts...)
	for s, want := range map[beside.Site]string{shop: "node-a", news: "node-b"} {
		c.AwaitOnline(s.Group, want)
	}
	if now := process(c, news, "node-b"); now != pid {
		t.Errorf("%s was restarted: process %s, then %s", news.Group, pid, now)
	}
	story(c, shop, began, back, [2]string{"NodeDown", "node-a"}, [2]string{"FailoverCompleted", "node-b"})
}
