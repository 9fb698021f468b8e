package tickle

import (
	"errors"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/internal/steer"
)

// gateTimeout is how long clients are kept waiting for a port. It is no more than the pause that a refusal costs an NFS or SMB client.
const gateTimeout = 3 * time.Second

// gate is a network that drops what known clients send to a new address until their port listens. A client that retransmits
// earlier would get a reset, reconnect, be refused and back off. Other clients and local checks are not affected.
type gate struct {
	network

	mu sync.Mutex
	// sinks are the sockets that receive and drop the packets, by the port that they stand in for.
	sinks map[netip.AddrPort]*os.File
}

func newGate(n network) *gate { return &gate{network: n, sinks: map[netip.AddrPort]*os.File{}} }

// Expect reports that ip is about to be added to this host. Unlike Hold, it makes system calls. A failure is only logged.
func (t *Tickler) Expect(ip netip.Addr) {
	t.mu.Lock()
	list := slices.Clone(t.known[ip].connections)
	t.mu.Unlock()
	if g, ok := t.network.(*gate); ok && len(list) > 0 {
		if err := g.shut(ip, list, gateTimeout); err != nil {
			t.log.Info("Failed to hold back clients until their server listens", "address", ip, "reason", err.Error())
		}
	}
}

// listeners opens the gate for each port that it returns, so a tickle never precedes the opening.
func (g *gate) listeners() (map[netip.AddrPort]bool, error) {
	listening, err := g.network.listeners()
	g.open(func(port netip.AddrPort, _ *os.File) bool { return listens(listening, port) })
	return listening, err
}

func listens(listening map[netip.AddrPort]bool, port netip.AddrPort) bool {
	return listening[port] || listening[netip.AddrPortFrom(netip.Addr{}, port.Port())]
}

// open closes the sinks that match, which removes them from the steering table.
func (g *gate) open(match func(netip.AddrPort, *os.File) bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for port, sink := range g.sinks {
		if match(port, sink) {
			_ = unix.Shutdown(int(sink.Fd()), unix.SHUT_RDWR) // a child between fork and exec may have a copy
			_ = sink.Close()
			delete(g.sinks, port)
		}
	}
}

// shut drops the packets of the connections' clients until their port listens or the timeout passes.
func (g *gate) shut(ip netip.Addr, list []connection, timeout time.Duration) error {
	listening, err := g.network.listeners()
	list = slices.DeleteFunc(list, func(c connection) bool { return listens(listening, netip.AddrPortFrom(ip, c.port)) })
	if err != nil || len(list) == 0 {
		return err
	}
	table, link, err := steer.NewByClient(len(list))
	if err != nil {
		return err
	}
	g.open(func(port netip.AddrPort, _ *os.File) bool { return port.Addr() == ip }) // from an earlier start
	g.mu.Lock()
	defer g.mu.Unlock()
	var own []*os.File
	time.AfterFunc(timeout, func() {
		g.open(func(_ netip.AddrPort, sink *os.File) bool { return slices.Contains(own, sink) })
		_, _ = link.Close(), table.Close()
	})
	for _, c := range list {
		port := netip.AddrPortFrom(ip, c.port)
		if g.sinks[port] == nil {
			if len(own) == maxSinks {
				continue
			}
			sink, err := newSink(ip)
			if err != nil {
				return err
			}
			g.sinks[port], own = sink, append(own, sink)
		}
		if err := steer.AddClient(table, c.client.Addr(), port, g.sinks[port]); err != nil {
			return err
		}
	}
	return nil
}

// maxSinks bounds the sockets for an address whose connections have many local ports, as outgoing ones do.
const maxSinks = 16

// newSink returns a listening socket whose filter drops every packet.
func newSink(ip netip.Addr) (*os.File, error) {
	family := unix.AF_INET6
	if ip.Is4() {
		family = unix.AF_INET
	}
	fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	if err = dropAll(fd); err == nil {
		err = unix.Listen(fd, 0)
	}
	if err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	return os.NewFile(uintptr(fd), "sink"), nil
}
