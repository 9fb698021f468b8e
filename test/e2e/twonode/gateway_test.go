package twonode

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// gateways names the routers of the clients' network in the Cluster.
func gateways(c *e2etest.Test, addresses ...string) {
	c.Helper()
	demo := c.DemoCluster()
	lan := slices.IndexFunc(demo.Spec.Networks, func(n v1alpha1.ClusterNetwork) bool { return n.Name == "lan" })
	c.Edit(demo, func() { demo.Spec.Networks[lan].Gateways = addresses })
}

// One of two hosts is cut off from the clients' network, with its link up. Neither hears the other there, so neither can tell which of them
// it is, and nothing moves. With a gateway that one of them hears it is plain: the group goes there, and clients behind that gateway are served.
func TestGatewayTellsWhoIsCutOff(t *testing.T) {
	c := bed.Begin(t)
	held(c, "")
	cut, well := hosts[0], hosts[1]
	c.AwaitReach(v1alpha1.NetworkReached, hosts...) // a move to a host that is still reported as isolated is refused
	// What has failed on a host would not go back there by itself, in no test after this one.
	c.Move(beside.Shop.Group, well)
	far := beside.Router(t, c.Ctx, c.Lab)
	c.Create(beside.Branch(cut), func(c *e2etest.Test) {
		for _, host := range hosts {
			c.NothingOn(t, c.Ctx, host, beside.BranchSite, beside.BranchPlain)
		}
	})
	servedBy := func(host string) {
		t.Helper()
		c.Await("clients behind the gateway are served by "+host, func(ctx context.Context) (bool, string, error) {
			v, err := far.Visit(ctx, beside.BranchSite)
			return err == nil && v.Host == host, fmt.Sprintf("served by %q, %v", v.Host, err), nil
		})
	}
	servedBy(cut)

	for _, other := range []string{"all", lab.Client} {
		c.Must(c.Cut(c.Ctx, lab.Link{A: cut, B: other, Network: "lan"}))
	}
	c.AwaitReach(v1alpha1.NetworkIsolated, hosts...)
	time.Sleep(timing.ReachAgree + e2etest.Allowance)
	g := c.Group(beside.BranchSite.Group)
	if g.Status.State != v1alpha1.GroupOnline || g.Status.Assignment.Node != cut {
		t.Errorf("without a gateway the group is %s on %s, want it where it was", g.Status.State, g.Status.Assignment.Node)
	}

	c.Defer(func(c *e2etest.Test) { gateways(c) })
	gateways(c, beside.Gateway)
	named := time.Now()
	c.AwaitReach(v1alpha1.NetworkReached, well)
	c.AwaitOnline(beside.BranchSite.Group, well)
	servedBy(well)
	t.Logf("served by %s %s after the gateway was named", well, time.Since(named).Round(100*time.Millisecond))
	c.AwaitReach(v1alpha1.NetworkIsolated, cut)
	for _, other := range []string{"all", lab.Client} {
		c.Must(c.Heal(c.Ctx, lab.Link{A: cut, B: other, Network: "lan"}))
	}
	c.AwaitReach(v1alpha1.NetworkReached, hosts...)
}
