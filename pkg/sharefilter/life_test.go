package sharefilter_test

import (
	"errors"
	"fmt"
	"net/netip"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/nftables"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/balance"
	"github.com/quorate/quorate/pkg/sharefilter"
)

// inventory is all that a balancer could leave behind on a host.
func (h *host) inventory() (out []string) {
	h.t.Helper()
	h.must(func() error {
		c, err := nftables.New()
		if err != nil {
			return err
		}
		tables, err := c.ListTables()
		if err != nil {
			return err
		}
		for _, t := range tables {
			out = append(out, fmt.Sprint("table ", t.Family, t.Name))
		}
		link, err := netlink.LinkByName("eth0")
		if err != nil {
			return err
		}
		addrs, err := netlink.AddrList(nil, 0)
		if err != nil {
			return err
		}
		for _, a := range addrs {
			out = append(out, "address "+a.String())
		}
		entries, err := netlink.NeighList(link.Attrs().Index, unix.AF_BRIDGE)
		if err != nil {
			return err
		}
		for _, n := range entries {
			out = append(out, "entry "+n.HardwareAddr.String())
		}
		routes, err := netlink.RouteListFiltered(0, &netlink.Route{Table: unix.RT_TABLE_UNSPEC}, netlink.RT_FILTER_TABLE)
		if err != nil {
			return err
		}
		for _, r := range routes {
			out = append(out, "route "+r.String())
		}
		for _, family := range []netlink.InetFamily{unix.AF_INET, unix.AF_INET6} {
			flows, err := netlink.ConntrackTableList(netlink.ConntrackTable, family)
			if err != nil {
				return err
			}
			for _, f := range flows {
				if !f.Forward.DstIP.IsMulticast() { // of what the host says of its groups
					out = append(out, "flow "+f.String())
				}
			}
		}
		return nil
	})
	return out
}

// TestRemoveLeavesNothing, whoever calls it, and as often as they like.
func TestRemoveLeavesNothing(t *testing.T) {
	eachWay(t, func(t *testing.T, cfg sharefilter.Config) {
		t.Run("", func(t *testing.T) { installAndRemove(t, cfg) })
		t.Run("in a network where the host has no other address", func(t *testing.T) {
			cfg.Address = netip.PrefixFrom(map[bool]netip.Addr{true: netip.MustParseAddr("10.9.7.50"), false: netip.MustParseAddr("fd09:7::50")}[cfg.Address.Addr().Is4()], cfg.Address.Bits())
			installAndRemove(t, cfg)
		})
	})
}

func installAndRemove(t *testing.T, cfg sharefilter.Config) {
	l := newLAN(t, 1)
	h := l.hosts[0]
	before := h.inventory()
	l.install(cfg)
	l.serve(80)
	l.set(l.share(web, func(int) int { return 0 }, false))
	l.client.must(func() error {
		// A neighbour in the address's own network.
		own := cfg.Address.Addr().Next()
		if err := addAddress("eth0", netip.PrefixFrom(own, cfg.Address.Bits()).String()); err != nil {
			return err
		}
		c, err := dial(netip.AddrPortFrom(own, 0), netip.AddrPortFrom(cfg.Address.Addr(), 80), patience)
		if err == nil {
			err = c.Close()
		}
		return err
	})
	if len(h.inventory()) <= len(before) {
		t.Errorf("nothing was installed: %v", h.inventory())
	}
	for range 2 {
		other, err := sharefilter.New(cfg) // as the guardian would
		must(t, err)
		h.must(func() error { return other.Remove(t.Context()) })
		if diff := cmp.Diff(before, h.inventory()); diff != "" {
			t.Errorf("the host is not as it was (-before +after):\n%s", diff)
		}
	}
}

// TestForeignAddress: an address that somebody else has put on the host is refused, and works on.
func TestForeignAddress(t *testing.T) {
	eachFamily(t, func(t *testing.T, cfg sharefilter.Config) {
		l := newLAN(t, 1)
		l.serve(80)
		h := l.hosts[0]
		h.must(func() error { return addAddress("eth0", cfg.Address.String()) })
		k, err := sharefilter.New(cfg)
		must(t, err)
		var c *connection
		l.client.must(func() (err error) {
			c, err = dial(netip.AddrPort{}, netip.AddrPortFrom(cfg.Address.Addr(), 80), patience)
			return err
		})
		t.Cleanup(func() { _ = c.Close() })
		before := h.inventory()
		if err := h.in(func() error { return k.Install(t.Context()) }); err == nil || !strings.Contains(err.Error(), "already on this host") {
			t.Errorf("Install() = %v", err)
		}
		must(t, c.echo())
		h.must(func() error { return k.Remove(t.Context()) })
		must(t, c.echo())
		if diff := cmp.Diff(before, h.inventory()); diff != "" {
			t.Errorf("the host is not as it was (-before +after):\n%s", diff)
		}
	})
}

// TestCheckNamesWhatIsMissing breaks one thing after another; Install and Set mend it.
func TestCheckNamesWhatIsMissing(t *testing.T) {
	need.Test(t, need.Network, need.Programs("nft"))
	eachFamily(t, func(t *testing.T, cfg sharefilter.Config) {
		l := newLAN(t, 1)
		h := l.hosts[0]
		l.install(cfg)
		holdings := l.share(web, func(int) int { return 0 }, false)
		ip := func(args ...string) func() error {
			return func() error {
				out, err := exec.Command(args[0], args[1:]...).CombinedOutput()
				if err != nil {
					return fmt.Errorf("%v: %w: %s", args, err, out)
				}
				return nil
			}
		}
		family := map[bool]string{true: "ip", false: "ip6"}[cfg.Address.Addr().Is4()]
		host := fmt.Sprintf("%s/%d", cfg.Address.Addr(), cfg.Address.Addr().BitLen())
		for _, tc := range []struct {
			want string
			harm func() error
		}{
			{"another program removed them", ip("nft", "flush", "ruleset")},
			{"another program removed them", ip("nft", "flush", "table", family, "quorate-share-5f1c")},
			{"is no longer on eth0", ip("ip", "addr", "del", host, "dev", "eth0")},
			{"no longer accepts frames", ip("bridge", "fdb", "del", cfg.MAC().String(), "dev", "eth0", "self")},
			{"eth0 is down", ip("ip", "link", "set", "eth0", "down")},
		} {
			h.must(func() error { return h.Install(t.Context()) })
			h.must(func() error { return h.Check(t.Context()) })
			l.set(holdings)
			h.must(func() error { return h.Check(t.Context()) })
			restarted, err := sharefilter.New(cfg)
			must(t, err)
			h.must(func() error { return restarted.Check(t.Context()) })
			h.must(tc.harm)
			for _, k := range []*sharefilter.Kernel{h.Kernel, restarted} {
				err := h.in(func() error { return k.Check(t.Context()) })
				if err == nil || !strings.Contains(err.Error(), tc.want) {
					t.Errorf("Check() = %v, want %q", err, tc.want)
				}
			}
		}
		must(t, h.in(ip("ip", "link", "set", "eth0", "up")))
		h.must(func() error { return h.Remove(t.Context()) })
		if err := h.in(func() error { return h.Set(t.Context(), holdings[0]) }); err == nil || !strings.Contains(err.Error(), "install them first") {
			t.Errorf("Set() = %v with nothing installed", err)
		}
	})
}

// TestOwnConnections: what the host sends itself does not come from the address, and what it sends to the address does not leave it.
func TestOwnConnections(t *testing.T) {
	eachFamily(t, func(t *testing.T, cfg sharefilter.Config) {
		l := newLAN(t, 2)
		l.install(cfg)
		l.serve(80)
		l.set(l.share(web, func(int) int { return 0 }, false))
		for i, h := range l.hosts {
			h.must(func() error {
				c, err := dial(netip.AddrPort{}, netip.AddrPortFrom(cfg.Address.Addr(), 80), patience)
				if err != nil {
					return err
				}
				_ = c.Close()
				if c.host != i {
					return fmt.Errorf("host %d is answered by host %d", i, c.host)
				}
				for _, to := range []netip.Addr{l.client.address(cfg.Address.Addr()), clientOf(cfg, 1)} {
					routes, err := netlink.RouteGet(to.AsSlice())
					if err != nil {
						return err
					}
					if own := h.address(to); !routes[0].Src.Equal(own.AsSlice()) {
						return fmt.Errorf("to %s the host sends from %s, want %s", to, routes[0].Src, own)
					}
				}
				return nil
			})
		}
	})
}

// TestStaticNeighbour has a client that is told the hardware address by hand, as routers must be that do not learn a group's.
func TestStaticNeighbour(t *testing.T) {
	eachWay(t, func(t *testing.T, cfg sharefilter.Config) {
		l := newLAN(t, 2)
		l.install(cfg)
		l.serve(80)
		l.set(l.share(web, func(b int) int { return b % 2 }, false))
		l.client.must(func() error {
			link, err := netlink.LinkByName("eth0")
			if err != nil {
				return err
			}
			err = netlink.NeighSet(&netlink.Neigh{LinkIndex: link.Attrs().Index, IP: cfg.Address.Addr().AsSlice(), HardwareAddr: cfg.MAC(), State: netlink.NUD_PERMANENT})
			for n := 1; n < 10 && err == nil; n++ {
				var c *connection
				if c, err = dial(netip.AddrPortFrom(clientOf(cfg, n), 0), netip.AddrPortFrom(cfg.Address.Addr(), 80), patience); err == nil {
					err = c.Close()
				}
			}
			return err
		})
	})
}

// TestCutConnections ends what is left of clients that are other hosts' by now, and nothing else.
func TestCutConnections(t *testing.T) {
	eachFamily(t, func(t *testing.T, cfg sharefilter.Config) {
		l := newLAN(t, 2)
		l.install(cfg)
		l.serve(80)
		h := l.hosts[0]
		l.set(l.share(web, func(int) int { return 0 }, true))
		var conns []*connection
		l.client.must(func() error {
			for n := range 20 {
				c, err := dial(netip.AddrPortFrom(clientOf(cfg, 1+n), 0), netip.AddrPortFrom(cfg.Address.Addr(), 80), patience)
				if err != nil {
					return err
				}
				t.Cleanup(func() { _ = c.Close() })
				conns = append(conns, c)
			}
			return nil
		})
		owner := func(b int) int { return b % 2 }
		l.set(l.share(web, owner, true))
		if n := h.count(); n != len(conns) {
			t.Errorf("%d connections, want %d", n, len(conns))
		}
		h.must(func() error { return h.CutConnections(t.Context()) })
		stay := 0
		for _, c := range conns {
			mine := owner(cfg.BucketOf(&web, addrPort(c.LocalAddr()))) == 0
			if mine {
				must(t, c.echo())
				stay++
				continue
			}
			// The client hears of it without asking.
			_ = c.SetDeadline(time.Now().Add(patience))
			if _, err := c.Read(make([]byte, 1)); !errors.Is(err, unix.ECONNRESET) {
				t.Errorf("a connection that was cut: %v", err)
			}
		}
		if n := h.count(); n != stay || stay == 0 || stay == len(conns) {
			t.Errorf("%d connections after the cut, want %d of %d", n, stay, len(conns))
		}
	})
}

// TestSticky: Busy has the buckets of a sticky rule that have clients, for as long as the rule says after the last packet.
func TestSticky(t *testing.T) {
	eachFamily(t, func(t *testing.T, cfg sharefilter.Config) {
		l := newLAN(t, 2)
		l.install(cfg)
		l.serve(80)
		r := web
		r.Sticky = time.Second
		l.set(l.share(r, func(b int) int { return b % 2 }, true))
		busy := func(host int) (buckets []int) {
			t.Helper()
			l.hosts[host].must(func() error {
				bits, err := l.hosts[host].Busy("web")
				for b := range balance.Buckets {
					if len(bits) > 0 && bits[b/8]&(1<<(b%8)) != 0 {
						buckets = append(buckets, b)
					}
				}
				return err
			})
			return buckets
		}
		var c *connection
		from := netip.AddrPortFrom(clientOf(cfg, 1), 0)
		l.client.must(func() (err error) {
			c, err = dial(from, netip.AddrPortFrom(cfg.Address.Addr(), 80), patience)
			return err
		})
		t.Cleanup(func() { _ = c.Close() })
		want := fmt.Sprint([]int{cfg.BucketOf(&r, from)})
		expect := func(when, want string) {
			t.Helper()
			if got := fmt.Sprint(busy(c.host)); got != want {
				t.Errorf("%s: busy are %s, want %s", when, got, want)
			}
			if got := busy(1 - c.host); len(got) > 0 {
				t.Errorf("%s: on the other host busy are %v", when, got)
			}
		}
		expect("connected", want)
		// Each packet counts anew.
		begin, heard := time.Now(), time.Now()
		for time.Since(begin) < r.Sticky*3/2 {
			time.Sleep(r.Sticky / 10)
			must(t, c.echo())
			if time.Since(heard) > r.Sticky/2 {
				begin = time.Now() // the machine was too busy to tell
			}
			heard = time.Now()
		}
		expect("after longer than the rule's time, with packets", want)
		more := balance.Rule{Name: "more", From: 1000, To: 1000, Mode: balance.Disabled}
		holdings := l.share(r, func(b int) int { return (b + 1) % 2 }, true)
		for _, h := range holdings {
			h.Rules = append(h.Rules, balance.HeldRule{Rule: more})
		}
		l.set(holdings)
		if got := fmt.Sprint(busy(c.host)); got != want && time.Since(heard) < r.Sticky {
			t.Errorf("after all rules were made anew and the bucket has moved busy are %s, want %s", got, want)
		}
		time.Sleep(r.Sticky + 100*time.Millisecond)
		expect("after a time without packets", "[]")
		h := l.hosts[0]
		h.must(func() error { return h.Remove(t.Context()) })
		if got := busy(0); len(got) > 0 {
			t.Errorf("with nothing installed busy are %v", got)
		}
		if err := h.in(func() error { return h.Set(t.Context(), holdings[0]) }); err == nil || !strings.Contains(err.Error(), "install them first") {
			t.Errorf("Set() = %v with nothing installed", err)
		}
	})
}
