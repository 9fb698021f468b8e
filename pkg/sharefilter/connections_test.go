package sharefilter_test

import (
	"io"
	"net"
	"net/netip"
	"testing"
	"time"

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

		var open int
		h.must(func() (err error) {
			open, err = h.Connections(t.Context())
			return err
		})
		if open != 1 {
			t.Errorf("%d connections are open, want 1", open)
		}
	})
}
