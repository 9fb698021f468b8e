package tickle

import (
	"errors"
	"net"
	"net/netip"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/addressguard/netpair"
)

func TestGateHoldsKnownClientsUntilThePortListens(t *testing.T) {
	pair := netpair.New(t)
	for local, peer := range map[string]string{netpair.Local4: netpair.Peer4, netpair.Local6: netpair.Peer6} {
		gateHolds(t, pair.In, netip.MustParsePrefix(local).Addr(), netip.MustParsePrefix(peer).Addr())
	}
}

func gateHolds(t *testing.T, onClient func(func() error) error, ip, client netip.Addr) {
	connect := func(port uint16, timeout time.Duration) error {
		conn, err := net.DialTimeout("tcp", netip.AddrPortFrom(ip, port).String(), timeout)
		if err != nil {
			return err
		}
		return conn.Close()
	}
	remote := func(port uint16, timeout time.Duration) error {
		return onClient(func() error { return connect(port, timeout) })
	}
	refused := func(who string, err error) {
		t.Helper()
		if !errors.Is(err, syscall.ECONNREFUSED) {
			t.Fatalf("%s: got %v, want a refusal", who, err)
		}
	}
	g := newGate(kernel{})
	must(t, g.shut(ip, []connection{{netip.AddrPortFrom(client, 900), 7100}}, time.Minute))
	refused("another port", remote(7101, time.Minute))
	refused("this host", connect(7100, time.Minute))
	if err, ok := errors.AsType[net.Error](remote(7100, 100*time.Millisecond)); !ok || !err.Timeout() {
		t.Fatalf("the known client got %v, want no answer", err)
	}

	listener, err := net.Listen("tcp", ":7100")
	must(t, err)
	defer listener.Close()
	_, err = g.listeners()
	must(t, errors.Join(err, remote(7100, 30*time.Second)))

	must(t, g.shut(ip, []connection{{netip.AddrPortFrom(client, 900), 7102}}, 0))
	refused("after the timeout", remote(7102, time.Minute))
}
