package hyper

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// All API servers are gone. First nothing happens, but for an agent that is killed, and no client notices. Then a host dies and its group goes
// elsewhere; the host returns, joins, and the group fails back; then another host dies. When the API is back, all of that is in it in
// order, at its own times, and nothing was started or stopped by that. The second host boots, and the controllers decide again.
func TestControlPlaneGone(t *testing.T) {
	c := bed.Begin(t)
	a, b := watch(c, shop), watch(c, news)
	began := time.Now()
	c.Must(c.StopAPI(c.Ctx))
	c.AwaitJournal(true, c.Hosts...)
	c.Must(c.KillProcess(c.Ctx, "node-b", "agent"))
	time.Sleep(3 * time.Second)
	c.AwaitJournal(true, c.Hosts...)
	a.quiet(c)
	b.quiet(c)

	first := cutAndServe(c, shop)
	returns(c, shop)
	second := cutAndServe(c, news)

	a, b = watch(c, shop), watch(c, news)
	before := [2]string{process(c, shop, shop.Home), process(c, news, second)}
	back := time.Now()
	startAPI(c, "node-a", "node-c")
	t.Logf("the API servers were ready after %s", time.Since(back).Round(time.Millisecond))
	failedOver(c, news, news.Home, second)
	c.AwaitOnline(shop.Group, shop.Home)
	written(c, "node-a", "node-c")
	t.Logf("all was written after %s", time.Since(back).Round(time.Millisecond))
	time.Sleep(3 * time.Second)
	a.quiet(c)
	b.quiet(c)
	if after := [2]string{process(c, shop, shop.Home), process(c, news, second)}; after != before {
		t.Errorf("the catching up has restarted something: processes %v before, %v after", before, after)
	}
	story(c, shop, began, back, [2]string{"NodeDown", "node-a"}, [2]string{"FailoverCompleted", first}, [2]string{"Failback", "node-a"},
		[2]string{"Online", "node-a"})
	story(c, news, began, back, [2]string{"NodeDown", "node-b"}, [2]string{"FailoverCompleted", second})
	g := c.Group(news.Group)
	if g.Status.Assignment.Epoch < 512 {
		t.Errorf("the assignment is at epoch %d: it is not the nodes' own", g.Status.Assignment.Epoch)
	}
	c.Rejoin(news.Home)
	c.AwaitOnline(news.Group, news.Home)
}

// startAPI starts the API servers and waits until they answer, which takes a starved machine longer than the lab waits.
func startAPI(c *e2etest.Test, hosts ...string) {
	_ = c.StartAPI(c.Ctx) // what it says is asked again here, with more patience
	serving(c, hosts...)
}

// cutAndServe cuts the power of a group's home, and returns which host serves it then.
func cutAndServe(c *e2etest.Test, s beside.Site) string {
	c.Helper()
	cl := watch(c, s)
	c.PowerCut(s.Home)
	host := c.Served(s, s.Home).Host
	time.Sleep(time.Second)
	cl.wentOver(c, s.Home, host)
	return host
}

// returns boots a group's home, and waits until it has the group again, by the nodes' own decision.
func returns(c *e2etest.Test, s beside.Site) {
	c.Helper()
	c.PowerOn(s.Home)
	for began := time.Now(); c.Visited(s).Host != s.Home; time.Sleep(100 * time.Millisecond) {
		if time.Since(began) > recovery {
			c.Fatalf("%s does not fail back to %s", s.Group, s.Home)
		}
	}
	c.AwaitJournal(true, c.Hosts...)
}

// story wants Events in order, each from a time without an API server, and no superseded decision. want are pairs of an Event's reason
// and a host that it names.
func story(c *e2etest.Test, s beside.Site, began, back time.Time, want ...[2]string) {
	c.Helper()
	var past []corev1.Event
	for _, e := range events(c, s) {
		if e.EventTime.After(began) && e.EventTime.Time.Before(back) {
			past = append(past, e)
		}
	}
	c.Logf("of %s the API tells:\n%s", s.Group, strings.Join(lines(past), "\n"))
	at := 0
	for _, e := range past {
		if at < len(want) && e.Reason == want[at][0] && strings.Contains(e.Message, want[at][1]) {
			at++
		}
		if e.Reason == "Superseded" {
			c.Errorf("a decision of %s is called superseded, and nobody else has decided: %s", s.Group, e.Message)
		}
	}
	if at < len(want) {
		c.Errorf("of %s the API does not tell of %v, in this order: %v is missing", s.Group, want, want[at])
	}
}
