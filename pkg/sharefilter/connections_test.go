package sharefilter_test

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sharefilter"
)

// A drain must wait for a client that has sent its whole request, and has not yet received the reply.
func TestHalfClosedConnectionCounts(t *testing.T) {
	eachFamily(t, func(t *testing.T, cfg sharefilter.Config) {
		l := newLAN(t, 1)
		l.install(cfg)
		l.set(l.share(web, func(int) int { return 0 }, true))
		h := l.hosts[0]

		var listener net.Listener
		h.must(func() (err error) {
			listener, err = net.Listen("tcp", ":80")
			return err
		})
		defer listener.Close()

		var client *net.TCPConn
		l.client.must(func() (err error) {
			from := net.TCPAddrFromAddrPort(netip.AddrPortFrom(clientOf(cfg, 1), 0))
			client, err = net.DialTCP("tcp", from, net.TCPAddrFromAddrPort(netip.AddrPortFrom(cfg.Address.Addr(), 80)))
			return err
		})
		defer client.Close()
		must(t, client.CloseWrite())

		server, err := listener.Accept()
		must(t, err)
		defer server.Close()
		must(t, server.SetDeadline(time.Now().Add(patience)))
		_, err = io.ReadAll(server)
		must(t, err)

		if open := h.count(); open != 1 {
			t.Errorf("%d connections are open, want 1", open)
		}
	})
}

// Connection tracking takes a retransmitted FIN for the other side's, although that side is still sending.
func TestRetransmittedFINEndsNoConnection(t *testing.T) {
	for _, target := range []string{"host", "container"} {
		for _, first := range []string{"client", "server"} {
			t.Run(target+"/"+first+" closes first", func(t *testing.T) {
				eachFamily(t, func(t *testing.T, cfg sharefilter.Config) {
					l, server := balanceTo(t, &cfg, target)
					h := l.hosts[0]
					closer, sender := connectThrough(t, cfg, l.client, server)
					if first == "server" {
						closer, sender = sender, closer
					}

					closeTwice(t, h, closer, sender)
					if open := h.count(); open != 1 {
						t.Errorf("after one side has closed, %d connections are open, want 1", open)
					}

					must(t, sender.Close())
					_, err := io.ReadAll(closer)
					must(t, err)
					if open := h.count(); open != 0 {
						t.Errorf("after both sides have closed, %d connections are open, want 0", open)
					}
				})
			})
		}
	}
}

// Without labels, a member must still serve, and its drain must not end before the reply.
func TestKernelWithoutLabels(t *testing.T) {
	sharefilter.PretendNoLabels(t)

	eachFamily(t, func(t *testing.T, cfg sharefilter.Config) {
		l, h := balanceTo(t, &cfg, "host")
		h.must(func() error { return h.Check(t.Context()) })
		client, server := connectThrough(t, cfg, l.client, h)

		closeTwice(t, h, client, server)
		if open := h.count(); open != 1 {
			t.Errorf("after one side has closed, %d connections are open, want 1", open)
		}

		must(t, server.Close())
		_, err := io.ReadAll(client)
		must(t, err)
		if open := h.count(); open != 1 {
			t.Errorf("%d connections are open, so the rules have used labels", open)
		}
	})
}

// The kernel's search for a connection's socket finds the listener if that socket is gone.
func TestCutSparesTheListener(t *testing.T) {
	eachFamily(t, func(t *testing.T, cfg sharefilter.Config) {
		l, h := balanceTo(t, &cfg, "host")
		_, accepted := connectThrough(t, cfg, l.client, h)
		l.serve(80)

		// In repair mode, a socket closes without a packet, so connection tracking still has the connection.
		socket, err := accepted.SyscallConn()
		must(t, err)
		must(t, socket.Control(func(fd uintptr) {
			must(t, unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_REPAIR, 1))
		}))
		must(t, accepted.Close())

		holdings := l.share(web, func(int) int { return 1 }, true)
		l.set(holdings)
		h.must(func() error { return h.CutConnections(t.Context()) })
		if open := h.count(); open != 0 {
			t.Errorf("%d connections are open after the cut, want 0", open)
		}

		h.must(func() error {
			own, err := dial(netip.AddrPort{}, netip.AddrPortFrom(h.address(cfg.Address.Addr()), 80), patience)
			if err != nil {
				return fmt.Errorf("the server no longer listens: %w", err)
			}
			return own.Close()
		})
	})
}

// balanceTo returns a network with one member, and the host or container that answers all its clients.
func balanceTo(t *testing.T, cfg *sharefilter.Config, target string) (l *lan, server *host) {
	t.Helper()
	l = newLAN(t, 1)
	server = l.hosts[0]
	holdings := l.share(web, func(int) int { return 0 }, true)

	if target == "container" {
		server.bridge()
		server.must(func() error { return sysctl("ipv4/conf/br0/forwarding", "1", "ipv6/conf/all/forwarding", "1") })
		server = l.container(server, "c1", 61)
		cfg.Link = "br0"
		cfg.Containers = map[string]netip.Addr{"one": server.address(cfg.Address.Addr())}
		holdings[0].Containers = []string{"one"}
	}

	l.install(*cfg)
	l.set(holdings)
	return l, server
}

// connectThrough returns both ends of a connection to the balanced address.
func connectThrough(t *testing.T, cfg sharefilter.Config, client, server *host) (dialled, accepted *net.TCPConn) {
	t.Helper()
	var listener *net.TCPListener
	server.must(func() (err error) {
		listener, err = net.ListenTCP("tcp", &net.TCPAddr{Port: 80})
		return err
	})
	defer listener.Close()

	client.must(func() (err error) {
		from := net.TCPAddrFromAddrPort(netip.AddrPortFrom(clientOf(cfg, 1), 0))
		dialled, err = net.DialTCP("tcp", from, net.TCPAddrFromAddrPort(netip.AddrPortFrom(cfg.Address.Addr(), 80)))
		return err
	})
	accepted, err := listener.AcceptTCP()
	must(t, err)

	for _, end := range []*net.TCPConn{dialled, accepted} {
		t.Cleanup(func() { _ = end.Close() })
		must(t, end.SetDeadline(time.Now().Add(patience)))
	}
	return dialled, accepted
}

// closeTwice closes one direction, and has the other end discard the FIN until the member has seen it twice.
func closeTwice(t *testing.T, member *host, closer, peer *net.TCPConn) {
	t.Helper()
	socket, err := peer.SyscallConn()
	must(t, err)

	discard := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	must(t, socket.Control(func(fd uintptr) {
		must(t, unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &discard))
	}))
	must(t, closer.CloseWrite())
	member.awaitTracked(nl.TCP_CONNTRACK_LAST_ACK)

	must(t, socket.Control(func(fd uintptr) {
		must(t, unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_DETACH_FILTER, 0))
	}))
	_, err = io.ReadAll(peer)
	must(t, err)
	member.awaitTracked(nl.TCP_CONNTRACK_TIME_WAIT)
}

// awaitTracked waits until connection tracking has a TCP connection in the state.
func (h *host) awaitTracked(state uint8) {
	h.t.Helper()
	inState := func(f *netlink.ConntrackFlow) bool {
		tcp, ok := f.ProtoInfo.(*netlink.ProtoInfoTCP)
		return ok && tcp.State == state
	}

	h.must(func() error {
		for begun := time.Now(); time.Since(begun) < patience; time.Sleep(10 * time.Millisecond) {
			flows, err := netlink.ConntrackTableList(netlink.ConntrackTable, unix.AF_UNSPEC)
			if err != nil || slices.ContainsFunc(flows, inState) {
				return err
			}
		}
		return fmt.Errorf("no tracked connection has reached state %d", state)
	})
}

func (h *host) count() (open int) {
	h.t.Helper()
	h.must(func() (err error) {
		open, err = h.Connections(h.t.Context())
		return err
	})
	return open
}
