package balancer

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/crowd"
)

// TestMulticastModes: the same with frames to a group of hosts, for clients on the hosts' network and behind a router.
func TestMulticastModes(t *testing.T) {
	for _, mode := range []v1alpha1.BalancerMode{v1alpha1.BalancerMulticast, v1alpha1.BalancerIGMP} {
		t.Run(string(mode), func(t *testing.T) {
			c := bed.Begin(t)
			share(c, mode)
			cl := watch(t)
			cl.come()
			cl.while(c.Ctx, time.Second)
			var concerned []string
			if e2etest.Full() {
				concerned = dies(c, cl)
				serving(c, c.Hosts...)
			}
			cl.leave(concerned...)
			behindRouter(c, mode)
		})
	}
}

// remote are the clients behind the router: a network that hosts know the way to.
const remote = "198.18.0.0/16"

// behindRouter has clients come by way of a router. One that is not told which hardware address a group of hosts has does not learn it.
func behindRouter(c *e2etest.Test, mode v1alpha1.BalancerMode) {
	c.Helper()
	beside.Router(c.T, c.Ctx, c.Lab)
	c.Host(lab.Client).Run(fmt.Sprintf("ip -n far route add local %[1]s dev lo; ip route add %[1]s via 192.0.2.2", remote))
	for _, host := range c.Hosts {
		c.Host(host).Run(fmt.Sprintf("ip route add %s via %s", remote, beside.Gateway))
		c.Defer(func(c *e2etest.Test) {
			c.Host(host).Exec("ip", "route", "del", remote)
		})
	}
	if mode != v1alpha1.BalancerUnicast {
		r := c.Resource("front-4")
		c.Host(lab.Client).Run(fmt.Sprintf("ip neigh replace %s lladdr %s dev lan0 nud permanent", shared4, snapshot.HardwareAddress(r.Spec.NetworkLoadBalancer)))
		c.Defer(func(c *e2etest.Test) {
			c.Host(lab.Client).Exec("ip", "neigh", "del", shared4.String(), "dev", "lan0")
		})
	}
	pid, err := c.PID(lab.Client)
	c.Must(err)
	far, err := crowd.OpenNetwork(fmt.Sprintf("/proc/%d/root/run/netns/far", pid), netip.MustParsePrefix(remote), netip.Prefix{})
	c.Must(err)
	defer far.Close()
	cl := watch(c.T)
	cl.stream = far.Come(crowd.From(0), perSecond, patience, crowd.Service{Address: at(shared4, web)}, crowd.Service{Address: at(shared4, web), UDP: true})
	cl.while(c.Ctx, time.Second)
	by := map[string]bool{}
	for _, v := range cl.leave() {
		by[v.Host] = true
	}
	if len(by) < len(c.Hosts) {
		c.Errorf("clients behind the router are answered by %v only", strings.TrimPrefix(fmt.Sprint(by), "map"))
	}
}
