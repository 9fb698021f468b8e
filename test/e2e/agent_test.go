package e2e

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// killAgent ends a host's agent as kill -9 does; the host's init starts another, as systemd or the kubelet would.
func killAgent(c *e2etest.Test, host string) {
	c.Helper()
	c.Host(host).Exec("pkill", "-9", "-f", "quorate-agent run")
}

// The agent dies ten times at random moments under writing clients: no client notices, and the process is the same one.
func TestAgentKilledUnderLoad(t *testing.T) {
	e2etest.Long(t)
	c := bed.Begin(t)
	before := epochs(c)
	host, pid := oneInstance(c, shop)
	p := c.Watch(shop)
	random := rand.New(rand.NewPCG(1, 2))
	for range 10 {
		time.Sleep(time.Second + time.Duration(random.IntN(700))*time.Millisecond)
		killAgent(c, host)
	}
	time.Sleep(2 * time.Second)
	quiet(t, shop, p)
	if now, nowPID := oneInstance(c, shop); now != host || nowPID != pid {
		t.Errorf("process %d on %s became %d on %s", pid, host, nowPID, now)
	}
	if after := epochs(c); after != before {
		t.Errorf("moved: %s before, %s after", before, after)
	}
}

// The agent dies while its group comes online, and while it goes offline, at many points: each time the move ends well, with one
// process.
func TestAgentKilledWhilePending(t *testing.T) {
	c := bed.Begin(t)
	for i, delay := range []int{0, 20, 40, 60, 90, 130, 180} {
		from, to := "node-a", "node-c"
		if i%2 == 1 {
			from, to = to, from
		}
		c.Must(c.Cluster.Annotate(c.Ctx, shop.Group, v1alpha1.MoveToAnnotation, to))
		time.Sleep(time.Duration(delay) * time.Millisecond)
		for _, host := range []string{from, to} {
			killAgent(c, host)
		}
		c.AwaitGroup(shop.Group, "online on one node", func(g *v1alpha1.ResourceGroup) bool {
			return g.Status.State == v1alpha1.GroupOnline && g.Annotations[v1alpha1.MoveToAnnotation] == ""
		})
		g := c.Group(shop.Group)
		if host, _ := oneInstance(c, shop); host != g.Status.Assignment.Node {
			t.Fatalf("the process is on %s, the assignment on %s", host, g.Status.Assignment.Node)
		}
		c.Ask(shop)
		nothingLeft(c, shop.Address, "/srv/quorate/shop", c.Others(g.Status.Assignment.Node)...)
		c.Move(shop.Group, to)
	}
}

// The guardian stops everything in time when the agent is hung.
func TestAgentHung(t *testing.T) {
	c := bed.Begin(t)
	// The guardian kills the hung agent, and the next one rejoins within seconds. A failback would erase what this test looks for.
	failback := func(policy v1alpha1.FailbackPolicy) {
		g := c.Group(shop.Group)
		c.Must(c.Cluster.Patch(c.Ctx, g, specPatch(`{"failback":{"policy":"`+string(policy)+`"}}`)))
	}
	failback(v1alpha1.FailbackNever)
	defer failback(v1alpha1.FailbackImmediate)
	c.Host("node-a").Exec("pkill", "-STOP", "-f", "quorate-agent run")
	hung := time.Now()
	nothingLeft(c, shop.Address, "/srv/quorate/shop", "node-a")
	t.Logf("the guardian had stopped all %s after the agent hung", time.Since(hung))
	movedFrom(c, shop, "node-a")
	if _, err := c.Exec(c.Ctx, "node-a", "pkill", "-CONT", "-f", "quorate-agent run"); err != nil {
		t.Logf("the hung agent is gone already: %v", err)
	}
	c.AwaitUp("node-a")
}
