package balancer

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/balance"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/crowd"
)

// TestMisfortunes: whatever happens to the members, nobody is answered twice, everybody is answered, and the clients of the others notice nothing.
func TestMisfortunes(t *testing.T) {
	c := bed.Begin(t)
	start := watch(t)
	share(c, v1alpha1.BalancerUnicast)
	start.come()
	start.while(c.Ctx, time.Second)
	start.leave()
	for _, tc := range []struct {
		name string
		// happens returns the hosts whose own clients may notice.
		happens func(c *e2etest.Test, cl *clients) []string
	}{
		{"a host dies and returns", dies},
		{"a member is suspended and resumed", suspended},
		{"weights change", weights},
		{"rules change", rules},
		{"an application fails its health check", unwell},
		{"the firewall is reloaded", firewallReloaded},
		{"an agent is killed", agentKilled},
		{"a member does not hear another one", oneWay},
		{"a host is drained", drained},
	} {
		c.Step(tc.name, func(c *e2etest.Test) {
			cl := watch(c.T)
			cl.come()
			concerned := tc.happens(c, cl)
			serving(c, c.Hosts...)
			cl.while(c.Ctx, 500*time.Millisecond)
			cl.leave(concerned...)
		})
	}
	c.Step("clients come by a router", func(c *e2etest.Test) { behindRouter(c, v1alpha1.BalancerUnicast) })
	c.Step("rules that are gone are seen", control)
}

func dies(c *e2etest.Test, _ *clients) []string {
	c.PowerCut("node-b")
	serving(c, "node-a", "node-c")
	c.PowerOn("node-b")
	return []string{"node-b"}
}

func firewallReloaded(c *e2etest.Test, cl *clients) []string {
	for _, script := range []string{
		"nft flush ruleset", "{ echo flush ruleset; nft list ruleset; } >/tmp/saved; nft -f /tmp/saved", "nft flush ruleset",
		"nft list tables | grep -v pinned | grep -q quorate-share",
	} {
		c.Host("node-b").Run(script)
		cl.while(c.Ctx, 500*time.Millisecond)
	}
	return nil
}

func suspended(c *e2etest.Test, _ *clients) []string {
	suspend := func(on bool) func(*v1alpha1.NetworkLoadBalancer) {
		return func(b *v1alpha1.NetworkLoadBalancer) {
			b.Members = []v1alpha1.BalancerMember{{RuleMember: v1alpha1.RuleMember{Node: "node-a"}, Suspended: on}}
		}
	}
	alter(c, suspend(true))
	serving(c, "node-b", "node-c")
	alter(c, suspend(false))
	return nil
}

func weights(c *e2etest.Test, cl *clients) []string {
	for _, w := range []map[string]int32{{"node-a": 100, "node-b": 50, "node-c": 10}, {"node-a": 10, "node-b": 80, "node-c": 100}, {"node-a": 0}} {
		weigh(c, w)
	}
	// The clients fall into the buckets evenly.
	heavy := map[string]int32{"node-a": 10, "node-b": 30, "node-c": 60}
	weigh(c, heavy)
	visits := people.Come(crowd.From(nobodyYet), 1500, patience, services()[0], services()[2])
	cl.while(c.Ctx, time.Second)
	by, all := map[string]int{}, 0
	for _, v := range visits.Stop() {
		by[v.Host]++
		all++
	}
	for host, weight := range heavy {
		if got := 100 * by[host] / all; got < int(weight)-6 || got > int(weight)+6 {
			c.Errorf("%s has %d %% of %d clients: its weight is %d of 100", host, got, all, weight)
		}
	}
	weigh(c, nil)
	return nil
}

// weigh gives the members weights, and waits until they answer what these say; a host that is not named has the default.
func weigh(c *e2etest.Test, weights map[string]int32) {
	c.Helper()
	alter(c, func(b *v1alpha1.NetworkLoadBalancer) {
		b.Members = nil
		for host, weight := range weights {
			b.Members = append(b.Members, v1alpha1.BalancerMember{RuleMember: v1alpha1.RuleMember{Node: host, Weight: &weight}})
		}
	})
	shares(c, weights)
}

func shares(c *e2etest.Test, weights map[string]int32) {
	c.Helper()
	weightOf := func(host string) int32 {
		if w, set := weights[host]; set {
			return w
		}
		return balance.DefaultWeight
	}
	sum := int32(0)
	for _, host := range c.Hosts {
		sum += weightOf(host)
	}
	for _, name := range []string{"front-4", "front-6"} {
		c.Await(name+" is shared by weight", func(ctx context.Context) (bool, string, error) {
			buckets, err := sharesOf(ctx, name)
			for _, host := range c.Hosts {
				if got, want := buckets[host], balance.Buckets*weightOf(host)/sum; err != nil || got < want || got > want+1 {
					return false, fmt.Sprint(buckets), err
				}
			}
			return true, "", nil
		})
	}
}

func rules(c *e2etest.Test, cl *clients) []string {
	for _, how := range []func(b *v1alpha1.NetworkLoadBalancer){
		func(b *v1alpha1.NetworkLoadBalancer) { b.PortRules[0].Affinity = v1alpha1.AffinityNone },
		func(b *v1alpha1.NetworkLoadBalancer) {
			b.PortRules[0].EndPort = new(int32(8200))
			b.PortRules[1].Mode = v1alpha1.PortRuleMultiple
		},
		func(b *v1alpha1.NetworkLoadBalancer) { b.PortRules[0].Affinity = v1alpha1.AffinityNetwork },
		func(b *v1alpha1.NetworkLoadBalancer) {
			b.PortRules[0].Affinity = v1alpha1.AffinitySingle
			b.PortRules[1].Mode = v1alpha1.PortRuleSingle
		},
	} {
		alter(c, how)
		cl.while(c.Ctx, 700*time.Millisecond)
	}
	return nil
}

func unwell(c *e2etest.Test, _ *clients) []string {
	c.Host("node-b").Exec("touch", crowd.Unwell)
	serving(c, "node-a", "node-c")
	c.Host("node-b").Exec("rm", crowd.Unwell)
	return []string{"node-b"}
}

func agentKilled(c *e2etest.Test, cl *clients) []string {
	for range 2 {
		c.Must(c.KillProcess(c.Ctx, "node-b", "agent"))
		cl.while(c.Ctx, 1500*time.Millisecond)
	}
	return nil
}

// oneWay: of two hosts of which one does not hear the other, one leaves the cluster until it does.
func oneWay(c *e2etest.Test, cl *clients) (left []string) {
	lives := func() map[string]int64 {
		of := map[string]int64{}
		for _, host := range c.Hosts {
			n := c.Node(host)
			of[host] = n.Status.Generation
		}
		return of
	}
	before := lives()
	cut := lab.Link{A: "node-a", B: "node-c", OneWay: true}
	c.Must(c.Cut(c.Ctx, cut))
	cl.while(c.Ctx, 4*time.Second)
	c.Must(c.Heal(c.Ctx, cut))
	serving(c, c.Hosts...)
	for host, life := range lives() {
		if life != before[host] {
			left = append(left, host)
		}
	}
	if len(left) > 1 {
		c.Errorf("%v have left the cluster: one should", left)
	}
	return left
}

// drained: new clients are the others' at once, and those who are there may stay until drainTimeout.
func drained(c *e2etest.Test, cl *clients) []string {
	available := func(a v1alpha1.Availability) {
		n := c.Node("node-a")
		c.Edit(n, func() { n.Spec.Availability = a })
	}
	begun := time.Now()
	available(v1alpha1.AvailabilityDrained)
	serving(c, "node-b", "node-c")
	others := time.Now()
	var stayed []*crowd.Guest
	for _, g := range cl.guests {
		if g.Host == "node-a" {
			stayed = append(stayed, g)
		}
	}
	c.Await("the clients of the drained host are cut", func(context.Context) (bool, string, error) {
		there := 0
		for _, g := range stayed {
			if s := g.State(); s.Err == nil {
				there++
			} else if after := s.Ended.Sub(begun); after < drainTimeout {
				c.Fatalf("%s, who was with the drained host, was cut %s after that: %v", g.Client, after, s.Err)
			}
		}
		return there == 0, fmt.Sprintf("%d of %d are there", there, len(stayed)), nil
	})
	for _, v := range cl.stream.Visits() {
		if v.Host == "node-a" && v.Begun.After(others) {
			c.Errorf("%s came at %s and was answered by the drained host", v.Client, v.Begun.Format("15:04:05.000"))
		}
	}
	available(v1alpha1.AvailabilityAvailable)
	return []string{"node-a"}
}

// bypass has node-b answer every client, by hiding the shared address from its filter. The agent would restore a deleted filter.
const bypass = `table ip bypass {
	chain in { type filter hook prerouting priority -250; ip daddr 10.77.2.130 tcp dport 8200 notrack ip daddr set 10.77.2.12; }
	chain out { type filter hook output priority -250; ip saddr 10.77.2.12 tcp sport 8200 notrack ip saddr set 10.77.2.130; }
}`

// control bypasses the rules of one host, and wants double answers: else no test here proves anything.
func control(c *e2etest.Test) {
	wire := watch(c.T)
	c.Host("node-b").Exec("nft", bypass)
	defer func() {
		c.Host("node-b").Exec("nft", "delete table ip bypass")
	}()
	stream := people.Come(crowd.From(nobodyYet), perSecond, time.Second, services()...)
	wire.while(c.Ctx, time.Second)
	stream.Stop()
	seen, err := wire.wire.Close()
	wire.wire = nil
	c.Must(err)
	if len(seen.Doubles) == 0 {
		c.Error("without the rules of a host, no double answer was seen: this lab proves nothing")
	}
	serving(c, c.Hosts...)
}
