package e2e

import (
	"net/netip"
	"testing"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// networkOf is the network namespace of a host, until the test ends.
func networkOf(c *e2etest.Test, host string) netns.NsHandle {
	c.Helper()
	pid, err := c.PID(host)
	c.Must(err)
	ns, err := netns.GetFromPid(pid)
	c.Must(err)
	c.Cleanup(func() { _ = ns.Close() })
	return ns
}

// firewall gives a host a rule that asks for the state of connections, as any firewall has: from then on its kernel keeps entries of them.
func firewall(c *e2etest.Test, host string) {
	c.Helper()
	conn, err := nftables.New(nftables.WithNetNSFd(int(networkOf(c, host))))
	c.Must(err)
	table := conn.AddTable(&nftables.Table{Family: nftables.TableFamilyINet, Name: "firewall"})
	chain := conn.AddChain(&nftables.Chain{
		Name: "input", Table: table, Type: nftables.ChainTypeFilter, Hooknum: nftables.ChainHookInput, Priority: nftables.ChainPriorityFilter,
	})
	conn.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: []expr.Any{&expr.Ct{Register: 1, Key: expr.CtKeySTATE}, &expr.Counter{}}})
	c.Must(conn.Flush())
	c.Cleanup(func() {
		conn.DelTable(table)
		if err := conn.Flush(); err != nil {
			c.Errorf("taking the firewall from %s: %v", host, err)
		}
	})
}

// connections counts the entries that a host's kernel has of connections to an address.
func connections(c *e2etest.Test, host, address string) (count int) {
	c.Helper()
	handle, err := netlink.NewHandleAt(networkOf(c, host), unix.NETLINK_NETFILTER)
	c.Must(err)
	defer handle.Close()
	flows, err := handle.ConntrackTableList(netlink.ConntrackTable, netlink.FAMILY_V4)
	c.Must(err)
	for _, f := range flows {
		if f.Forward.DstIP.Equal(netip.MustParseAddr(address).AsSlice()) {
			count++
		}
	}
	return count
}

// Clients behind a router are answered by that router, although the hosts' default route is another one, before a failover and after it. The
// host that the address has left keeps neither its routes nor the entries of its connections. An address without these settings shows what
// is without them: no answer, and entries that stay.
func TestClientsBehindARouter(t *testing.T) {
	c := bed.Begin(t)
	const home = "node-c"
	s := site{Group: beside.BranchSite.Group, URL: beside.BranchSite.URL, Address: beside.BranchSite.Address, Home: home}
	plain := site{Group: s.Group, URL: beside.BranchPlain.URL, Address: beside.BranchPlain.Address, Home: home}
	far := beside.Router(t, c.Ctx, c.Lab)
	for _, host := range hosts {
		c.Host(host).Run("ip route add default via 10.77.3.254")
		c.Defer(func(c *e2etest.Test) { c.Host(host).Run("ip route del default via 10.77.3.254") })
		firewall(c, host)
	}
	c.Create(beside.Branch(home), func(c *e2etest.Test) {
		nothingLeft(c, s.Address, "/srv/quorate/branch", hosts...)
		nothingLeft(c, plain.Address, "/srv/quorate/branch", hosts...)
	})
	c.AwaitOnline(s.Group, home)

	served := func(by string) {
		t.Helper()
		if v, err := far.Visit(c.Ctx, beside.BranchSite); err != nil || v.Host != by {
			t.Errorf("behind the router %q answers, %v: want %s", v.Host, err, by)
		}
		if v, err := far.Visit(c.Ctx, beside.BranchPlain); err == nil {
			t.Errorf("behind the router %s answers from an address without source routes: this lab proves nothing", v.Host)
		}
		for _, near := range []site{s, plain} {
			if v := c.Ask(near); v.Host != by {
				t.Errorf("before the router %s answers, want %s", v.Host, by)
			}
		}
	}
	served(home)
	if a, b := connections(c, home, s.Address), connections(c, home, plain.Address); a == 0 || b == 0 {
		t.Fatalf("%s has %d and %d entries of connections: nothing is tracked", home, a, b)
	}

	c.Must(c.CableOut(c.Ctx, home, "lan", true))
	next := movedFrom(c, s, home).Status.Assignment.Node
	if a, b := connections(c, home, s.Address), connections(c, home, plain.Address); a != 0 || b == 0 {
		t.Errorf("%s has %d entries of connections to %s, want none; and %d to the address that does not ask for it, want some", home, a, s.Address, b)
	}
	const left = "ip rule | grep 'from 10.77.2.109' || ip route show table all | grep 'default via " + beside.Gateway + "'"
	if out := c.Host(home).Run(left + " || true"); out != "" {
		t.Errorf("%s has kept routes: %s", home, out)
	}
	c.Host(next).Run("ip rule | grep 'from 10.77.2.109'")
	served(next)
	c.Must(c.CableOut(c.Ctx, home, "lan", false))
}
