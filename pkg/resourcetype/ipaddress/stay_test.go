package ipaddress

import (
	"io"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/addressguard/netpair"
	"github.com/quorate/quorate/pkg/model"
)

// TestUndeliveredData closes a connection whose client reads slowly, and then stops and starts the address. The rest of the data must
// arrive after a restart. After a move the socket must be gone, because the client may be using its port for another connection.
// No other test uses this address: a socket that is still closing would send ARP requests from it.
func TestUndeliveredData(t *testing.T) {
	for name, nextEpoch := range map[string]model.Epoch{"restart": 1, "return from another host": 3} {
		t.Run(name, func(t *testing.T) {
			pair := netpair.New(t)
			typ, inst := New(leasedGuard()), instance("a", "10.9.0.59/24")
			inst.Epoch = 1
			must(t, typ.Online(t.Context(), inst))
			defer func() { must(t, typ.Terminate(t.Context(), inst)) }()
			client, server, sent := closeWithUndeliveredData(t, pair, "10.9.0.59")

			must(t, typ.Offline(t.Context(), inst))
			time.Sleep(500 * time.Millisecond)
			inst.Epoch = nextEpoch
			must(t, typ.Online(t.Context(), inst))
			time.Sleep(500 * time.Millisecond) // sockets may be destroyed in the background

			if nextEpoch != 1 {
				for deadline := time.Now().Add(10 * time.Second); socketExists(t, server); time.Sleep(10 * time.Millisecond) {
					if time.Now().After(deadline) {
						t.Fatal("the socket from the earlier stay still exists")
					}
				}
			} else if got, err := io.Copy(io.Discard, client); err != nil || got != int64(sent) {
				t.Errorf("the client read %d of %d bytes: %v", got, sent, err)
			}
		})
	}
}

func closeWithUndeliveredData(t *testing.T, pair *netpair.Pair, ip string) (client net.Conn, server netip.AddrPort, sent int) {
	t.Helper()
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.ParseIP(ip)})
	must(t, err)
	defer listener.Close()
	must(t, pair.In(func() error {
		client, err = net.Dial("tcp", listener.Addr().String())
		return err
	}))
	t.Cleanup(func() { client.Close() })
	must(t, client.SetDeadline(time.Now().Add(time.Minute)))
	conn, err := listener.AcceptTCP()
	must(t, err)
	must(t, client.(*net.TCPConn).SetReadBuffer(64<<10)) // the kernel would enlarge the buffer until everything fits
	must(t, conn.SetWriteBuffer(1<<20))
	raw, err := conn.SyscallConn()
	must(t, err)
	must(t, raw.Control(func(fd uintptr) { sent, err = unix.Write(int(fd), make([]byte, 16<<20)) })) // it fills both buffers
	must(t, err)
	must(t, conn.Close())
	return client, netip.MustParseAddrPort(listener.Addr().String()), sent
}

func socketExists(t *testing.T, local netip.AddrPort) bool {
	t.Helper()
	sockets, err := netlink.SocketDiagTCP(unix.AF_INET)
	must(t, err)
	for _, s := range sockets {
		if s.ID.SourcePort == local.Port() && s.ID.Source.Equal(local.Addr().AsSlice()) {
			return true
		}
	}
	return false
}
