package sharefilter_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/addressguard/netpair"
	"github.com/quorate/quorate/pkg/balance"
	"github.com/quorate/quorate/pkg/sharefilter"
)

func TestMain(m *testing.M) { netpair.Main(m) }

// patience is how long answers are awaited that must come, on a machine that may be busy.
const patience = 20 * time.Second

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// host is a network namespace with one interface, eth0, on the switch.
type host struct {
	t    *testing.T
	name string
	// number ends its own addresses.
	number int
	ns     int
	mac    net.HardwareAddr
	*sharefilter.Kernel
}

// in runs f on the host. Sockets that f opens stay there.
func (h *host) in(f func() error) error {
	result := make(chan error)
	go func() {
		runtime.LockOSThread() // the thread ends with the goroutine
		if err := unix.Setns(h.ns, unix.CLONE_NEWNET); err != nil {
			result <- err
			return
		}
		result <- f()
	}()
	return <-result
}

func (h *host) must(f func() error) {
	h.t.Helper()
	if err := h.in(f); err != nil {
		h.t.Fatalf("%s: %v", h.name, err)
	}
}

// lan is a switch in this namespace, with hosts that share an address, and a client that is a router for thousands of others.
type lan struct {
	t      *testing.T
	wire   netlink.Link
	hosts  []*host
	client *host
	// first is the index of the first host, as servers say it.
	first int
}

func newLAN(t *testing.T, hosts int) *lan {
	t.Helper()
	need.Test(t, need.Network)
	attrs := netlink.NewLinkAttrs()
	attrs.Name = "switch"
	sw := &netlink.Bridge{LinkAttrs: attrs}
	must(t, netlink.LinkAdd(sw))
	t.Cleanup(func() { _ = netlink.LinkDel(sw) })
	must(t, netlink.LinkSetUp(sw))
	l := &lan{t: t, wire: sw}
	for i := range hosts {
		l.hosts = append(l.hosts, l.plug(fmt.Sprintf("h%d", i), i+1))
	}
	l.client = l.plug("client", 9)
	l.client.must(func() error {
		lo, err := netlink.LinkByName("lo")
		if err != nil {
			return err
		}
		for _, n := range []string{"10.64.0.0/16", "fd64::/16"} {
			if err := netlink.RouteAdd(&netlink.Route{LinkIndex: lo.Attrs().Index, Dst: network(n), Type: unix.RTN_LOCAL, Table: unix.RT_TABLE_LOCAL, Scope: netlink.SCOPE_HOST}); err != nil {
				return err
			}
		}
		return sysctl("ipv4/ip_nonlocal_bind", "1", "ipv6/ip_nonlocal_bind", "1")
	})
	for _, h := range l.hosts {
		h.must(func() error {
			return errors.Join(
				netlink.RouteAdd(&netlink.Route{Dst: network("10.64.0.0/16"), Gw: net.ParseIP("10.9.0.9")}),
				netlink.RouteAdd(&netlink.Route{Dst: network("fd64::/16"), Gw: net.ParseIP("fd09::9")}))
		})
	}
	return l
}

// address is the host's own of the same family.
func (h *host) address(like netip.Addr) netip.Addr {
	if like.Is4() {
		return netip.MustParseAddr(fmt.Sprintf("10.9.0.%d", h.number))
	}
	return netip.MustParseAddr(fmt.Sprintf("fd09::%d", h.number))
}

func network(s string) *net.IPNet {
	_, n, err := net.ParseCIDR(s)
	if err != nil {
		panic(err)
	}
	return n
}

func sysctl(pairs ...string) error {
	for i := 0; i < len(pairs); i += 2 {
		if err := os.WriteFile("/proc/sys/net/"+pairs[i], []byte(pairs[i+1]), 0); err != nil {
			return err
		}
	}
	return nil
}

// plug makes a host and its cable to the switch; its addresses end in number.
func (l *lan) plug(name string, number int) *host {
	l.t.Helper()
	h := &host{t: l.t, name: name, number: number}
	made := make(chan error)
	go func() {
		runtime.LockOSThread()
		err := unix.Unshare(unix.CLONE_NEWNET)
		if err == nil {
			h.ns, err = unix.Open("/proc/thread-self/ns/net", unix.O_RDONLY|unix.O_CLOEXEC, 0)
		}
		made <- err
	}()
	must(l.t, <-made)
	l.t.Cleanup(func() { _ = unix.Close(h.ns) })
	attrs := netlink.NewLinkAttrs()
	attrs.Name = "to-" + name
	cable := &netlink.Veth{LinkAttrs: attrs, PeerName: "eth0", PeerNamespace: netlink.NsFd(h.ns)}
	must(l.t, netlink.LinkAdd(cable))
	l.t.Cleanup(func() { _ = netlink.LinkDel(cable) })
	must(l.t, netlink.LinkSetMaster(cable, l.wire))
	must(l.t, netlink.LinkSetUp(cable))
	h.must(func() error {
		if err := sysctl("ipv6/conf/default/accept_dad", "0", "ipv6/conf/all/accept_dad", "0", "ipv6/conf/eth0/accept_dad", "0"); err != nil {
			return err
		}
		for _, name := range []string{"lo", "eth0"} {
			link, err := netlink.LinkByName(name)
			if err != nil {
				return err
			}
			h.mac = link.Attrs().HardwareAddr
			if err := netlink.LinkSetUp(link); err != nil {
				return err
			}
		}
		// The link's own address follows from the hardware address.
		m := h.mac
		if err := served(net.IP{0xfe, 0x80, 0, 0, 0, 0, 0, 0, m[0] ^ 2, m[1], m[2], 0xff, 0xfe, m[3], m[4], m[5]}); err != nil {
			return err
		}
		return errors.Join(addAddress("eth0", fmt.Sprintf("10.9.0.%d/24", number)), addAddress("eth0", fmt.Sprintf("fd09::%d/64", number)))
	})
	return h
}

func addAddress(link, prefix string) error {
	l, err := netlink.LinkByName(link)
	if err != nil {
		return err
	}
	a, err := netlink.ParseAddr(prefix)
	if err != nil {
		return err
	}
	if a.IP.To4() == nil {
		a.Flags = unix.IFA_F_NODAD
	}
	if err := netlink.AddrAdd(l, a); err != nil {
		return err
	}
	return served(a.IP)
}

// served waits for the kernel, which begins to serve IPv6 addresses a moment after they were added.
func served(ip net.IP) error {
	for range 2000 {
		routes, err := netlink.RouteGet(ip)
		if err == nil && routes[0].Type == unix.RTN_LOCAL {
			return nil
		}
		time.Sleep(time.Millisecond)
	}
	return fmt.Errorf("the kernel does not serve %s", ip)
}

// install gives every host a filter, and removes it at the end.
func (l *lan) install(cfg sharefilter.Config) {
	l.t.Helper()
	for _, h := range l.hosts {
		k, err := sharefilter.New(cfg)
		must(l.t, err)
		h.Kernel = k
		h.must(func() error { return h.Install(l.t.Context()) })
		l.t.Cleanup(func() {
			if err := h.in(func() error { return h.Remove(l.t.Context()) }); err != nil && l.t.Context().Err() == nil {
				l.t.Error(err)
			}
		})
	}
}

// serve accepts connections on every host, says the host's index and then echoes.
func (l *lan) serve(port int) *servers {
	l.t.Helper()
	s := &servers{accepted: make([]int, len(l.hosts))}
	for i, h := range l.hosts {
		h.must(func() error {
			tcp, err := net.Listen("tcp", fmt.Sprintf(":%d", port))
			if err != nil {
				return err
			}
			l.t.Cleanup(func() { _ = tcp.Close() })
			go s.accept(i, tcp)
			return nil
		})
	}
	return s
}

type servers struct {
	mu       sync.Mutex
	accepted []int
}

func (s *servers) accept(i int, l net.Listener) {
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		s.mu.Lock()
		s.accepted[i]++
		s.mu.Unlock()
		go func() {
			defer func() { _ = c.Close() }()
			if _, err := c.Write([]byte{byte('0' + i)}); err == nil {
				_, _ = io.Copy(c, c)
			}
		}()
	}
}

// serveUDP answers every datagram to the address with the host's index.
func (l *lan) serveUDP(at netip.AddrPort) {
	l.t.Helper()
	for i, h := range l.hosts {
		h.must(func() error {
			c, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(at))
			if err != nil {
				return err
			}
			l.t.Cleanup(func() { _ = c.Close() })
			go func() {
				buf := make([]byte, 100)
				for {
					_, from, err := c.ReadFromUDPAddrPort(buf)
					if errors.Is(err, net.ErrClosed) {
						return
					}
					_, _ = c.WriteToUDPAddrPort([]byte{byte('0' + l.first + i)}, from)
				}
			}()
			return nil
		})
	}
}

// ask sends one datagram to every host, and returns who answers.
func ask(from, to netip.AddrPort, wait time.Duration) (hosts []int, err error) {
	c, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(from))
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if _, err := c.WriteToUDPAddrPort([]byte("?"), to); err != nil {
		return nil, err
	}
	_ = c.SetReadDeadline(time.Now().Add(wait))
	for b := make([]byte, 1); ; {
		if _, _, err := c.ReadFromUDPAddrPort(b); err != nil {
			return hosts, nil
		}
		hosts = append(hosts, int(b[0]-'0'))
		_ = c.SetReadDeadline(time.Now().Add(2 * time.Millisecond)) // a second answer would be here by now
	}
}

// connection is one of the client, with the index of the host that answers it.
type connection struct {
	net.Conn
	host int
}

// dial connects from an address of the client.
func dial(from netip.AddrPort, to netip.AddrPort, wait time.Duration) (*connection, error) {
	d := net.Dialer{LocalAddr: net.TCPAddrFromAddrPort(from), Timeout: wait}
	c, err := d.Dial("tcp", to.String())
	if err != nil {
		return nil, err
	}
	b := make([]byte, 1)
	_ = c.SetDeadline(time.Now().Add(patience))
	if _, err := io.ReadFull(c, b); err != nil {
		_ = c.Close()
		return nil, fmt.Errorf("reading who answers: %w", err)
	}
	return &connection{Conn: c, host: int(b[0] - '0')}, nil
}

// echo reports whether the connection is alive.
func (c *connection) echo() error {
	_ = c.SetDeadline(time.Now().Add(patience))
	if _, err := c.Write([]byte("?")); err != nil {
		return err
	}
	_, err := io.ReadFull(c, make([]byte, 1))
	return err
}

// share gives each host its holding: owner says who has a bucket, elsewhere whether others may have connections of it.
func (l *lan) share(r balance.Rule, owner func(bucket int) int, elsewhere bool) []*balance.Holding {
	out := make([]*balance.Holding, len(l.hosts))
	for i := range l.hosts {
		held := balance.HeldRule{Rule: r, Targets: make([]byte, balance.Buckets), Elsewhere: make([]bool, balance.Buckets)}
		for b := range held.Targets {
			held.Targets[b], held.Elsewhere[b] = balance.Nobody, elsewhere
			if owner(b) == i {
				held.Targets[b] = 0
			}
		}
		out[i] = &balance.Holding{Containers: []string{""}, Rest: balance.Nobody, Rules: []balance.HeldRule{held}}
	}
	out[0].Rest = 0
	return out
}

// set puts the holdings into force, on hosts that have one.
func (l *lan) set(holdings []*balance.Holding) {
	l.t.Helper()
	for i, h := range l.hosts {
		if holdings[i] == nil {
			continue
		}
		h.must(func() error { return h.Set(l.t.Context(), holdings[i]) })
	}
}

func addrPort(a net.Addr) netip.AddrPort { return netip.MustParseAddrPort(a.String()) }

func isTimeout(err error) bool {
	var n net.Error
	return errors.As(err, &n) && n.Timeout() || err != nil && strings.Contains(err.Error(), "i/o timeout")
}

// addCable makes an interface with an address, whose other end nobody uses.
func addCable(name string) error {
	attrs := netlink.NewLinkAttrs()
	attrs.Name = name
	cable := &netlink.Veth{LinkAttrs: attrs, PeerName: name + "-end"}
	_ = netlink.LinkDel(cable)
	return errors.Join(netlink.LinkAdd(cable), netlink.LinkSetUp(cable), addAddress(name, "10.9.0.1/24"))
}
