package tickle

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/addressguard/netpair"
)

func TestMain(m *testing.M) { netpair.Main(m) }

// dropSilently closes a socket without telling its peer, as a power cut does.
func dropSilently(t *testing.T, conn net.Conn) {
	raw, err := conn.(*net.TCPConn).SyscallConn()
	must(t, err)
	must(t, raw.Control(func(fd uintptr) { must(t, unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_REPAIR, 1)) }))
	must(t, conn.Close())
}

// TestKernel tickles a live and a lost connection of real sockets. Only the lost one is reset.
func TestKernel(t *testing.T) {
	pair := netpair.New(t)
	for _, c := range []struct{ local, listen string }{
		{netpair.Local4, "10.9.0.1:445"}, {netpair.Local6, "[fd09::1]:445"}, {netpair.Local4, "[::]:2049"},
	} {
		t.Run(c.listen, func(t *testing.T) {
			ip := netip.MustParsePrefix(c.local).Addr()
			target := netip.AddrPortFrom(ip, netip.MustParseAddrPort(c.listen).Port())
			listener, err := (&net.ListenConfig{KeepAlive: -1}).Listen(t.Context(), "tcp", c.listen)
			must(t, err)
			defer listener.Close()
			var want []connection
			connect := func() (client, server net.Conn) {
				must(t, pair.In(func() error {
					client, err = (&net.Dialer{KeepAlive: -1}).Dial("tcp", target.String())
					return err
				}))
				server, err = listener.Accept()
				must(t, err)
				t.Cleanup(func() { client.Close(); server.Close() })
				must(t, client.SetDeadline(time.Now().Add(30*time.Second)))
				want = append(want, connection{netip.MustParseAddrPort(client.LocalAddr().String()), target.Port()})
				return client, server
			}
			live, liveServer := connect()
			lost, lostServer := connect()

			listening, err := kernel{}.listeners()
			must(t, err)
			found, err := kernel{}.connections(map[netip.Addr]bool{ip: true})
			must(t, err)
			schedule, now := takeover{}, time.Now()
			schedule.add(now, found[ip])
			due := schedule.step(now, ip, listening)
			if !slices.Contains(due, want[0]) || !slices.Contains(due, want[1]) {
				t.Fatalf("due are %v of %v with the listeners %v, want %v", due, found, listening, want)
			}

			dropSilently(t, lostServer)
			must(t, kernel{}.tickle(ip, want))
			if _, err := lost.Read(make([]byte, 1)); !errors.Is(err, unix.ECONNRESET) {
				t.Errorf("the lost connection's read returned %v, want a reset", err)
			}
			for _, way := range [][2]net.Conn{{live, liveServer}, {liveServer, live}} {
				_, err = way[0].Write([]byte{1})
				must(t, err)
				_, err = io.ReadFull(way[1], make([]byte, 1))
				must(t, err)
			}
		})
	}
}
