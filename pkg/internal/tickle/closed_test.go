package tickle

import (
	"io"
	"net"
	"net/netip"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/addressguard/netpair"
)

// TestClosed destroys a socket in TIME_WAIT, and spares one that is half closed and one that still has data to deliver.
func TestClosed(t *testing.T) {
	pair := netpair.New(t)
	ip := netip.MustParsePrefix(netpair.Local4).Addr()
	listener, err := net.Listen("tcp", ":7000")
	must(t, err)
	defer listener.Close()
	connect := func() (client net.Conn, server *net.TCPConn) {
		must(t, pair.In(func() error {
			client, err = net.Dial("tcp", netip.AddrPortFrom(ip, 7000).String())
			return err
		}))
		accepted, err := listener.Accept()
		must(t, err)
		t.Cleanup(func() { client.Close(); accepted.Close() })
		return client, accepted.(*net.TCPConn)
	}
	closed := func() Sockets {
		scan := (&Closed{}).Scan()
		<-scan.done
		return scan.Of(ip)
	}
	closed().Destroy() // those of other tests

	finished, server := connect()
	must(t, server.Close())
	_, err = io.ReadAll(finished)
	must(t, err)
	must(t, finished.Close())

	half, halfServer := connect()
	must(t, halfServer.CloseWrite())

	slow, server := connect()
	raw, err := server.SyscallConn()
	must(t, err)
	sent := 0
	must(t, raw.Control(func(fd uintptr) { sent, err = unix.Write(int(fd), make([]byte, 16<<20)) })) // it fills both buffers
	must(t, err)
	must(t, server.Close())

	found := closed()
	if len(found) != 1 {
		t.Fatalf("found %d sockets, want the finished one", len(found))
	}
	found.Destroy()
	if left := closed(); len(left) != 0 {
		t.Errorf("%d sockets are left", len(left))
	}
	if got, err := io.Copy(io.Discard, slow); err != nil || got != int64(sent) {
		t.Errorf("the slow client read %d of %d bytes: %v", got, sent, err)
	}
	_, err = half.Write([]byte{1})
	must(t, err)
	_, err = io.ReadFull(halfServer, make([]byte, 1))
	must(t, err)
}
