package privatenet

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testsupport/need"
)

// world is this host with a client and a machine of an internal network beside it, and two containers of one private network.
type world struct {
	runDir                            string
	gateway                           netip.Prefix
	client, internal, first, second   *machine
	toClient, toInternal, clusterAddr netip.Addr
}

type plan struct{ gateway, first, second, client, toClient, internal, toInternal, cluster string }

var plans = map[string]plan{
	"ipv4": {"172.30.0.1/24", "172.30.0.10/24", "172.30.0.11/24", "10.9.0.2/24", "10.9.0.1/24", "10.8.0.2/24", "10.8.0.1/24", "10.9.0.100"},
	"ipv6": {"fd30::1/64", "fd30::a/64", "fd30::b/64", "fd09::2/64", "fd09::1/64", "fd08::2/64", "fd08::1/64", "fd09::100"},
}

func newWorld(t *testing.T, p plan) *world {
	t.Helper()
	need.Test(t, need.Network)
	w := &world{runDir: t.TempDir(), gateway: netip.MustParsePrefix(p.gateway), clusterAddr: netip.MustParseAddr(p.cluster)}
	w.client, w.internal = beside(t, "lan", p.client, p.toClient), beside(t, "san", p.internal, p.toInternal)
	w.toClient, w.toInternal = netip.MustParsePrefix(p.toClient).Addr(), netip.MustParsePrefix(p.toInternal).Addr()
	w.first, w.second = w.join(t, "c1", p.first), w.join(t, "c2", p.second)
	for _, m := range []*machine{w.client, w.internal, w.first, w.second} {
		m.serve()
	}
	t.Cleanup(func() {
		for _, m := range []*machine{w.first, w.second} {
			_ = netlink.LinkDel(m.port)
		}
		must(t, Leave(context.Background(), w.runDir))
	})
	return w
}

func (w *world) join(t *testing.T, name, address string) (m *machine) {
	t.Helper()
	must(t, Join(t.Context(), w.runDir, w.gateway, func(bridge netlink.Link) (netlink.Link, error) {
		m = attach(t, name, bridge, netip.MustParsePrefix(address), w.gateway.Addr())
		return m.port, nil
	}))
	return m
}

// balance translates the cluster's address to the first container's, as a balancer of this host does.
func (w *world) balance(t *testing.T) {
	t.Helper()
	f := familyOf(w.gateway.Addr())
	table := &nftables.Table{Name: "balancer", Family: f.table.Family}
	c, err := nftables.New()
	must(t, err)
	c.AddTable(table)
	chain := c.AddChain(&nftables.Chain{Name: "in", Table: table, Type: nftables.ChainTypeNAT, Hooknum: nftables.ChainHookPrerouting, Priority: nftables.ChainPriorityNATDest})
	length := uint32(w.clusterAddr.BitLen() / 8)
	c.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: []expr.Any{
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: f.source + length, Len: length},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: w.clusterAddr.AsSlice()},
		&expr.Immediate{Register: 1, Data: w.first.address.Addr().AsSlice()},
		&expr.NAT{Type: expr.NATTypeDestNAT, Family: uint32(f.table.Family), RegAddrMin: 1},
	}})
	must(t, c.Flush())
	must(t, netlink.AddrAdd(w.client.port, addr(netip.PrefixFrom(w.clusterAddr, w.clusterAddr.BitLen()))))
	t.Cleanup(func() {
		c.DelTable(table)
		must(t, c.Flush())
	})
}

// TestTraffic: who reaches whom, and as whom; also where the kernel has rules apply within bridges, as it does on hosts with other containers.
func TestTraffic(t *testing.T) {
	need.Test(t, need.Network)
	for name, p := range plans {
		for within, value := range map[string]string{"": "0", ", rules within bridges": "1"} {
			t.Run(name+within, func(t *testing.T) {
				for _, key := range []string{"bridge-nf-call-iptables", "bridge-nf-call-ip6tables"} {
					err := os.WriteFile("/proc/sys/net/bridge/"+key, []byte(value), 0)
					if err != nil && value == "1" {
						t.Skipf("this kernel has not loaded br_netfilter: %v", err)
					}
				}
				traffic(t, newWorld(t, p))
			})
		}
	}
}

func traffic(t *testing.T, w *world) {
	first := w.first.address.Addr()
	var host *machine
	host.reaches(t, "the host asks a container", first, w.gateway.Addr())
	w.second.reaches(t, "a container asks the other", first, w.second.address.Addr())
	w.first.reaches(t, "a container asks a client", w.client.address.Addr(), w.toClient)
	w.first.reaches(t, "a container asks on an internal network", w.internal.address.Addr(), w.toInternal)
	w.client.misses(t, "a client asks a container by its own address", first)
	w.client.misses(t, "a client asks through a host that is no router", w.internal.address.Addr())
	w.balance(t)
	w.client.reaches(t, "a client asks the cluster's address", w.clusterAddr, w.client.address.Addr())
	for range 3 { // a redirect that the first answer brought would break those after it
		w.second.reaches(t, "a container asks the cluster's address", w.clusterAddr, w.gateway.Addr())
		w.first.reaches(t, "a container asks for itself", w.clusterAddr, w.gateway.Addr())
	}
}

// TestBridgeOfTheHost: machines at a bridge by which the host reaches others go on to reach each other, also where rules apply within bridges.
func TestBridgeOfTheHost(t *testing.T) {
	need.Test(t, need.Network)
	if err := os.WriteFile("/proc/sys/net/bridge/bridge-nf-call-iptables", []byte("1"), 0); err != nil {
		t.Skipf("this kernel has not loaded br_netfilter: %v", err)
	}
	attrs := netlink.NewLinkAttrs()
	attrs.Name = "br0"
	br0, local := &netlink.Bridge{LinkAttrs: attrs}, netip.MustParsePrefix("10.7.0.1/24")
	must(t, netlink.LinkAdd(br0))
	t.Cleanup(func() { must(t, netlink.LinkDel(br0)) })
	must(t, errors.Join(netlink.AddrAdd(br0, addr(local)), netlink.LinkSetUp(br0)))
	one := attach(t, "one", br0, netip.MustParsePrefix("10.7.0.2/24"), local.Addr())
	two := attach(t, "two", br0, netip.MustParsePrefix("10.7.0.3/24"), local.Addr())
	two.serve()
	w := newWorld(t, plans["ipv4"])
	one.reaches(t, "a machine asks another one at the same bridge", two.address.Addr(), one.address.Addr())
	w.first.reaches(t, "a container asks there", two.address.Addr(), local.Addr())
}

// left is what there is of private networks on this host.
func left(t *testing.T) []string {
	t.Helper()
	all, err := bridges()
	must(t, err)
	var found []string
	for _, b := range all {
		found = append(found, b.Attrs().Name)
	}
	c, err := nftables.New()
	must(t, err)
	tables, err := c.ListTables()
	must(t, err)
	for _, table := range tables {
		found = append(found, "table "+table.Name)
	}
	for _, f := range []*family{ipv4, ipv6} {
		switches, err := filepath.Glob(filepath.Join(sysctls, f.name, "conf/*", f.forwarding))
		must(t, err)
		for _, path := range switches {
			if raw, err := os.ReadFile(path); err == nil && strings.TrimSpace(string(raw)) != "0" {
				found = append(found, path)
			}
		}
	}
	return found
}

// TestLastOneLeaves: bridge, rules and forwarding stay for those that are there, and go with the last one.
func TestLastOneLeaves(t *testing.T) {
	for name, p := range plans {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, p)
			must(t, netlink.LinkDel(w.first.port))
			must(t, Leave(t.Context(), w.runDir))
			w.second.reaches(t, "the one that stays asks a client", w.client.address.Addr(), w.toClient)
			must(t, netlink.LinkDel(w.second.port))
			must(t, Leave(t.Context(), w.runDir))
			if found := left(t); len(found) > 0 {
				t.Errorf("left: %v", found)
			}
		})
	}
}

// TestKeep: a network works again after others have removed its rules and its forwarding.
func TestKeep(t *testing.T) {
	w := newWorld(t, plans["ipv4"])
	c, err := nftables.New()
	must(t, err)
	before := handles(t, ipv4)
	must(t, Keep(t.Context(), w.runDir))
	if now := handles(t, ipv4); len(before) != 5 || !slices.Equal(before, now) {
		t.Errorf("what was whole was changed: rules %d, then %d", before, now)
	}
	c.FlushRuleset()
	must(t, c.Flush())
	must(t, setSwitch("ipv4", "lan", "forwarding", "0"))
	w.first.misses(t, "a container without rules asks a client", w.client.address.Addr())
	must(t, Keep(t.Context(), w.runDir))
	w.first.reaches(t, "a container asks a client", w.client.address.Addr(), w.toClient)
	w.client.misses(t, "a client asks through a host that is no router", w.internal.address.Addr())
}

// handles are those of the family's rules, which a rule that was replaced by its like has not.
func handles(t *testing.T, f *family) (found []uint64) {
	t.Helper()
	c, err := nftables.New()
	must(t, err)
	for _, chain := range []string{"forward", "out"} {
		rules, err := c.GetRules(f.table, &nftables.Chain{Name: chain, Table: f.table})
		must(t, err)
		for _, r := range rules {
			found = append(found, r.Handle)
		}
	}
	return found
}

// TestRouter: a host that forwards of its own will is left as it is, also when that begins or ends while there is a network.
func TestRouter(t *testing.T) {
	need.Test(t, need.Network)
	must(t, setSwitch("ipv4", wholeHost, "forwarding", "1"))
	t.Cleanup(func() { must(t, setSwitch("ipv4", wholeHost, "forwarding", "0")) })
	w := newWorld(t, plans["ipv4"])
	routed := func(router bool) {
		t.Helper()
		if router {
			w.client.reaches(t, "a client asks through a router", w.internal.address.Addr(), w.client.address.Addr())
		} else {
			w.client.misses(t, "a client asks through a host that is no router", w.internal.address.Addr())
		}
		w.first.reaches(t, "a container asks a client", w.client.address.Addr(), w.toClient)
	}
	routed(true)
	must(t, setSwitch("ipv4", wholeHost, "forwarding", "0"))
	must(t, Keep(t.Context(), w.runDir))
	routed(false)
	must(t, setSwitch("ipv4", wholeHost, "forwarding", "1"))
	must(t, Keep(t.Context(), w.runDir))
	routed(true)
	must(t, errors.Join(netlink.LinkDel(w.first.port), netlink.LinkDel(w.second.port)))
	must(t, Leave(t.Context(), w.runDir))
	if on, err := ipv4.forwards("lan", "forwarding"); err != nil || !on {
		t.Errorf("the router no longer forwards what comes in on lan (%v)", err)
	}
}

// TestForwardAll: where the kernel knows nothing less, the whole host forwards, and keeps what it has learned from routers.
func TestForwardAll(t *testing.T) {
	w := newWorld(t, plans["ipv6"])
	t.Cleanup(func() { must(t, setSwitch("ipv6", wholeHost, "forwarding", "0")) })
	learned := &netlink.Route{LinkIndex: w.client.port.Attrs().Index, Gw: w.client.address.Addr().AsSlice(), Protocol: unix.RTPROT_RA, Flags: 0}
	must(t, netlink.RouteAdd(learned))
	must(t, setSwitch("ipv6", "lan", "accept_ra", "1"))
	must(t, forwardAll())
	for key, want := range map[string]string{"forwarding": "1", "accept_ra": "2"} {
		if value, err := readSwitch("ipv6", "lan", key); err != nil || value != want {
			t.Errorf("%s is %q (%v), want %s", key, value, err, want)
		}
	}
	must(t, Keep(t.Context(), w.runDir))
	w.client.reaches(t, "a client asks through the host", w.internal.address.Addr(), w.client.address.Addr())
	w.client.misses(t, "a client asks a container by its own address", w.first.address.Addr())
}

// TestInterrupted: whatever an agent that died has left, the next one to join or to leave puts right.
func TestInterrupted(t *testing.T) {
	need.Test(t, need.Network)
	gateway, runDir := netip.MustParsePrefix("172.30.0.1/24"), t.TempDir()
	died := errors.New("died")
	steps := map[string]func() error{
		"after the bridge": func() error { _, err := makeBridge(gateway); return err },
		"before its address": func() error {
			attrs := netlink.NewLinkAttrs()
			attrs.Name = BridgeName(gateway)
			return netlink.LinkAdd(&netlink.Bridge{LinkAttrs: attrs})
		},
		"before it was connected": func() error {
			if err := Join(t.Context(), runDir, gateway, func(netlink.Link) (netlink.Link, error) { return nil, died }); !errors.Is(err, died) {
				return err
			}
			return nil
		},
		"after the bridge was removed": func() error {
			_ = Join(t.Context(), runDir, gateway, func(bridge netlink.Link) (netlink.Link, error) {
				return nil, errors.Join(died, netlink.LinkDel(bridge))
			})
			return nil
		},
	}
	for name, step := range steps {
		for _, joins := range []bool{false, true} {
			client := beside(t, "lan", "10.9.0.2/24", "10.9.0.1/24")
			client.serve()
			must(t, step())
			if joins {
				var m *machine
				must(t, Join(t.Context(), runDir, gateway, func(bridge netlink.Link) (netlink.Link, error) {
					m = attach(t, "c1", bridge, netip.MustParsePrefix("172.30.0.10/24"), gateway.Addr())
					return m.port, nil
				}))
				m.reaches(t, name+": a container asks a client", client.address.Addr(), netip.MustParseAddr("10.9.0.1"))
				must(t, netlink.LinkDel(m.port))
			}
			must(t, Leave(t.Context(), runDir))
			if found := left(t); len(found) > 0 {
				t.Errorf("%s: left: %v", name, found)
			}
			must(t, netlink.LinkDel(client.port))
		}
	}
}

// TestFree: a network that the host reaches another way is refused, with who has it.
func TestFree(t *testing.T) {
	w := newWorld(t, plans["ipv4"])
	for network, want := range map[string]string{
		"172.30.0.1/24": "", "172.31.0.1/24": "", "fd09::1/64": "", "10.9.0.1/24": "10.9.0.1/24 on lan", "10.0.0.1/8": "on ", "10.8.0.129/28": "",
		"10.8.0.1/30": "10.8.0.1/24 on san", "172.30.0.1/16": "172.30.0.1/24 on " + BridgeName(w.gateway),
	} {
		err := Free(netip.MustParsePrefix(network))
		if network == "10.8.0.129/28" {
			want = "10.8.0.1/24 on san" // a part of it is no better
		}
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("Free(%s) = %v, want %q", network, err, want)
		}
	}
}

// TestHungProcess: one that holds the lock and hangs keeps nobody waiting for longer than they want.
func TestHungProcess(t *testing.T) {
	runDir, held, release := t.TempDir(), make(chan struct{}), make(chan struct{})
	go func() {
		_ = locked(context.Background(), runDir, func(marks) error { close(held); <-release; return nil })
	}()
	<-held
	defer close(release)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if err := Leave(ctx, runDir); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Leave() = %v", err)
	}
}
