package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// isolationReaction is long enough for resources to fail on a host whose network has fallen silent.
const isolationReaction = timing.ReachConfirm + timing.ReachAgree + e2etest.Allowance

// nameGateway makes the clients' host the gateway of their network until the test ends.
func nameGateway(c *e2etest.Test) {
	set := func(c *e2etest.Test, gateways ...string) {
		demo := c.DemoCluster()
		lan := slices.IndexFunc(demo.Spec.Networks, func(n v1alpha1.ClusterNetwork) bool { return n.Name == "lan" })
		c.Edit(demo, func() { demo.Spec.Networks[lan].Gateways = gateways })
	}
	c.Defer(func(c *e2etest.Test) { set(c) })
	set(c, beside.Gateway)
	c.AwaitReach(v1alpha1.NetworkReached, hosts...)
	time.Sleep(2 * time.Second) // the agents apply the setting
}

func awaitStatus(c *e2etest.Test, text string, shown bool) {
	c.Helper()
	c.Await(fmt.Sprintf("status shows %q: %t", text, shown), func(context.Context) (bool, string, error) {
		out, _ := c.TryQuorate("status")
		return strings.Contains(out, text) == shown, out, nil
	})
}

func TestGroupFollowsGateway(t *testing.T) {
	owner := extraSite.Home
	gateway := lab.Link{A: owner, B: lab.Client, Network: "lan"}
	for _, tc := range []struct {
		name      string
		cuts      []lab.Link
		frozenAPI bool
	}{
		{name: "without the API", cuts: []lab.Link{gateway}, frozenAPI: true},
		{name: "only the gateway", cuts: []lab.Link{gateway}},
		{name: "cannot send", cuts: []lab.Link{
			{A: owner, B: lab.Client, Network: "lan", OneWay: true}, {A: owner, B: "all", Network: "lan", OneWay: true},
		}},
		{name: "only heartbeats are left", cuts: []lab.Link{
			gateway, {A: owner, B: "all", Network: "lan"}, {A: owner, B: "api", Network: "mgmt"},
		}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if !tc.frozenAPI {
				e2etest.Long(t)
			}
			c := bed.Begin(t)
			nameGateway(c)
			create(c)
			if tc.frozenAPI {
				time.Sleep(2 * time.Second) // the hosts store the new group
				c.Must(c.FreezeAPI(c.Ctx))
			}
			began := time.Now()
			for _, link := range tc.cuts {
				c.Must(c.Cut(c.Ctx, link))
			}
			t.Logf("served by %s after %s", c.Served(extraSite, owner).Host, time.Since(began).Round(time.Millisecond))
			if tc.frozenAPI {
				c.Must(c.ThawAPI(c.Ctx))
				awaitStatus(c, "no gateway of network lan", true)
			}
			for _, link := range tc.cuts {
				c.Must(c.Heal(c.Ctx, link))
			}
			// The Node of a host that had lost the API still shows the time before the fault.
			c.Within(e2etest.DampingLimit).AwaitNode(owner, "reaches the network again", func(n *v1alpha1.Node) bool {
				return slices.ContainsFunc(n.Status.Agent.Interfaces, func(i v1alpha1.AgentInterface) bool {
					return i.Reach == v1alpha1.NetworkReached && i.ReachSince.After(began)
				})
			})
		})
	}
}

func TestGatewayDeadForAll(t *testing.T) {
	e2etest.Long(t)
	c := bed.Begin(t)
	nameGateway(c)
	before := epochs(c)
	c.Defer(func(c *e2etest.Test) { c.Host(lab.Client).Run("ip link set lan0 arp on") })
	c.Host(lab.Client).Run("ip link set lan0 arp off")
	awaitStatus(c, "no gateway of network lan", true)
	time.Sleep(isolationReaction)
	c.Host(lab.Client).Run("ip link set lan0 arp on")
	awaitStatus(c, "no gateway of network lan", false)
	time.Sleep(timing.GatewayGrace + e2etest.Allowance)
	if now := epochs(c); now != before {
		t.Errorf("groups have moved: %s before, %s after", before, now)
	}
}
