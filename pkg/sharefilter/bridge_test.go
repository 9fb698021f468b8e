package sharefilter_test

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/balance"
	"github.com/quorate/quorate/pkg/sharefilter"
)

// bridge makes eth0 a port of a new bridge br0, which gets its addresses.
func (h *host) bridge() {
	h.t.Helper()
	h.must(func() error {
		eth0, err := netlink.LinkByName("eth0")
		if err != nil {
			return err
		}
		attrs := netlink.NewLinkAttrs()
		attrs.Name, attrs.HardwareAddr = "br0", h.mac
		br := &netlink.Bridge{LinkAttrs: attrs}
		if err := netlink.LinkAdd(br); err != nil {
			return err
		}
		addrs, err := netlink.AddrList(eth0, 0)
		if err != nil {
			return err
		}
		for _, a := range addrs {
			if err := netlink.AddrDel(eth0, &a); err != nil {
				return err
			}
		}
		if err := errors.Join(netlink.LinkSetMaster(eth0, br), netlink.LinkSetUp(br)); err != nil {
			return err
		}
		return errors.Join(
			addAddress("br0", fmt.Sprintf("10.9.0.%d/24", h.number)), addAddress("br0", fmt.Sprintf("fd09::%d/64", h.number)),
			netlink.RouteReplace(&netlink.Route{Dst: network("10.64.0.0/16"), Gw: net.ParseIP("10.9.0.9")}),
			netlink.RouteReplace(&netlink.Route{Dst: network("fd64::/16"), Gw: net.ParseIP("fd09::9")}))
	})
}

// container is a host of its own on the bridge of h, as containers in the clients' network are.
func (l *lan) container(h *host, name string, number int) *host {
	l.t.Helper()
	var c *host
	h.must(func() error {
		br, err := netlink.LinkByName("br0")
		if err != nil {
			return err
		}
		inner := &lan{t: l.t, wire: br}
		c = inner.plug(name, number)
		return nil
	})
	c.must(func() error {
		return errors.Join(
			netlink.RouteReplace(&netlink.Route{Dst: network("10.64.0.0/16"), Gw: net.ParseIP("10.9.0.9")}),
			netlink.RouteReplace(&netlink.Route{Dst: network("fd64::/16"), Gw: net.ParseIP("fd09::9")}))
	})
	return c
}

// TestBridge has hosts whose interface is a bridge: they get all their clients, and a container on it is a client of all hosts, unless the
// host filters what its bridges forward.
func TestBridge(t *testing.T) {
	eachWay(t, func(t *testing.T, cfg sharefilter.Config) {
		cfg.Link = "br0"
		l := newLAN(t, 2)
		for _, h := range l.hosts {
			h.bridge()
		}
		c := l.container(l.hosts[0], "c1", 61)
		l.install(cfg)
		l.serve(80)
		owner := func(b int) int { return b % 2 }
		r := web
		r.Affinity = balance.AffinityNone // the container has one address only
		l.set(l.share(r, owner, false))
		port := uint16(3000)
		connect := func(client *host, ip netip.Addr) {
			t.Helper()
			seen := map[int]int{}
			client.must(func() error {
				for range 20 {
					port++
					from := netip.AddrPortFrom(ip, port)
					conn, err := dial(from, netip.AddrPortFrom(cfg.Address.Addr(), 80), patience)
					if err != nil {
						return err
					}
					if want := owner(cfg.BucketOf(&r, from)); conn.host != want {
						return fmt.Errorf("client %s is answered by host %d, want %d", from, conn.host, want)
					}
					if err := conn.echo(); err != nil {
						return err
					}
					seen[conn.host]++
					_ = conn.Close()
				}
				return nil
			})
			if len(seen) < 2 {
				t.Errorf("client %s has seen hosts %v only", ip, seen)
			}
		}
		for _, filtered := range []string{"1", "0"} {
			for _, h := range l.hosts {
				h.must(func() error {
					return sysctl("bridge/bridge-nf-call-iptables", filtered, "bridge/bridge-nf-call-ip6tables", filtered)
				})
			}
			connect(l.client, clientOf(cfg, 1))
		}
		connect(c, c.address(cfg.Address.Addr()))
	})
}

// TestContainers has two containers and the host itself answer on one host, and the host alone on another one.
func TestContainers(t *testing.T) {
	eachFamily(t, func(t *testing.T, cfg sharefilter.Config) {
		cfg.Link = "br0"
		l := newLAN(t, 2)
		for _, h := range l.hosts {
			h.bridge()
		}
		targets := []*host{l.hosts[0], l.container(l.hosts[0], "c1", 61), l.container(l.hosts[0], "c2", 62), l.hosts[1]}
		cfg.Containers = map[string]netip.Addr{"one": targets[1].address(cfg.Address.Addr()), "two": targets[2].address(cfg.Address.Addr())}
		k, err := sharefilter.New(cfg)
		must(t, err)
		if err := l.hosts[0].in(func() error { return k.Install(t.Context()) }); err == nil || !strings.Contains(err.Error(), "forwarding=1") {
			t.Errorf("Install() = %v on a host that does not forward", err)
		}
		for _, h := range l.hosts {
			h.must(func() error { return sysctl("ipv4/conf/br0/forwarding", "1", "ipv6/conf/all/forwarding", "1") })
		}
		l.install(cfg)
		l.hosts[0].must(func() error { return l.hosts[0].Check(t.Context()) })
		all := &lan{t: t, hosts: targets}
		all.serve(80)
		to := netip.AddrPortFrom(cfg.Address.Addr(), 80)
		for i, h := range targets {
			at := to
			if i == 1 || i == 2 {
				at = netip.AddrPortFrom(h.address(to.Addr()), 80)
			}
			(&lan{t: t, hosts: []*host{h}, first: i}).serveUDP(at)
		}
		r := balance.Rule{Name: "web", From: 80, To: 80, Mode: balance.Multiple, Affinity: balance.AffinityNone}
		var conns []*connection
		for turn := range 3 {
			owner := func(b int) int { return (b + turn) % 4 }
			holdings := l.share(r, func(b int) int { return owner(b) / 3 }, true)
			holdings[0].Containers = []string{"", "one", "two"}
			for b := range balance.Buckets {
				if o := owner(b); o < 3 {
					holdings[0].Rules[0].Targets[b] = byte(o)
				}
			}
			l.set(holdings)
			l.client.must(func() error {
				for n := range 40 {
					from := netip.AddrPortFrom(clientOf(cfg, 1), uint16(3000+n)) // the same each time: the kernel knows where it has sent them before
					want := owner(cfg.BucketOf(&r, from))
					who, err := ask(from, to, patience)
					if err != nil {
						return err
					}
					if !slices.Equal(who, []int{want}) {
						return fmt.Errorf("turn %d: a datagram from %s is answered by %v, want %d", turn, from, who, want)
					}
					from = netip.AddrPortFrom(from.Addr(), from.Port()+uint16(100*(turn+1)))
					want = owner(cfg.BucketOf(&r, from))
					conn, err := dial(from, to, patience)
					if err != nil {
						return fmt.Errorf("turn %d: %w", turn, err)
					}
					t.Cleanup(func() { _ = conn.Close() })
					conns = append(conns, conn)
					if conn.host != want {
						return fmt.Errorf("turn %d: client %s is answered by target %d, want %d", turn, from, conn.host, want)
					}
				}
				return nil
			})
		}
		// Clients on the host reach a target there.
		for i, h := range l.hosts {
			h.must(func() error {
				for range 10 {
					conn, err := dial(netip.AddrPort{}, to, patience)
					if err != nil {
						return err
					}
					if conn.host/3 != i {
						return fmt.Errorf("host %d is answered by target %d", i, conn.host)
					}
					_ = conn.Close()
				}
				return nil
			})
		}
		// All goes to the other host, and what is left is cut.
		l.set(l.share(r, func(int) int { return 1 }, true))
		for _, c := range conns {
			must(t, c.echo())
		}
		l.hosts[0].must(func() error { return l.hosts[0].CutConnections(t.Context()) })
		l.set(l.share(r, func(int) int { return 1 }, false))
		for _, c := range conns {
			if err := c.echo(); errors.Is(err, unix.ECONNRESET) == (c.host == 3) {
				t.Fatalf("a connection of target %d after the cut: %v", c.host, err)
			}
		}
	})
}
