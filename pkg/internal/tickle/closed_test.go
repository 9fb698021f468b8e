package tickle

import (
	"io"
	"net"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/addressguard/netpair"
)

// TestClosed destroys a socket in TIME_WAIT after a restart of its address, and spares one that is half closed and one that still has
// data to deliver.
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
	closed := func() []socket {
		return (&Closed{}).Scan().Of(ip, false).sockets(destroysOrphans)
	}
	destroy := func(list []socket) {
		for _, s := range list {
			_ = s.destroy()
		}
	}
	destroy(closed()) // those of other tests

	finished, server := connect()
	must(t, server.Close())
	_, err = io.ReadAll(finished)
	must(t, err)
	must(t, finished.Close())

	half, halfServer := connect()
	must(t, halfServer.CloseWrite())

	began := time.Now()
	slow, server := connect()
	must(t, slow.(*net.TCPConn).SetReadBuffer(64<<10)) // the kernel would enlarge the buffer until everything fits
	must(t, server.SetWriteBuffer(1<<20))
	raw, err := server.SyscallConn()
	must(t, err)
	sent := 0
	must(t, raw.Control(func(fd uintptr) { sent, err = unix.Write(int(fd), make([]byte, 16<<20)) })) // it fills both buffers
	must(t, err)
	must(t, server.Close())

	time.Sleep(100 * time.Millisecond)
	scan := (&Closed{}).Scan()
	<-scan.done
	withData := slices.DeleteFunc(scan.found[ip], func(s socket) bool { return s.unacknowledged <= 1 })
	if len(withData) != 1 || time.Since(withData[0].heard) < 80*time.Millisecond || withData[0].heard.Before(began.Add(-time.Second)) {
		t.Errorf("the sockets with data are %+v, want one that was last heard soon after %s", withData, began)
	}

	found := closed()
	if len(found) != 1 {
		t.Fatalf("found %d sockets, want the finished one", len(found))
	}
	destroy(found)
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

func TestWhichSocketsAreDestroyed(t *testing.T) {
	ip := netip.MustParseAddr("192.0.2.1")
	began := time.Unix(1000, 0)
	finished, finLost := socket{}, socket{unacknowledged: 1}
	dataLost, recent := socket{unacknowledged: 129, heard: began.Add(-time.Second)}, socket{unacknowledged: 129, heard: began.Add(time.Second)}
	for name, tc := range map[string]struct {
		moved, late, oldKernel bool
		want                   []socket
	}{
		"the address returns":      {moved: true, want: []socket{finished, finLost, dataLost, recent}},
		"the address restarts":     {want: []socket{finished, finLost}},
		"the search ends late":     {moved: true, late: true, want: []socket{finished, finLost, dataLost}},
		"the kernel keeps orphans": {moved: true, oldKernel: true, want: []socket{finished}},
	} {
		t.Run(name, func(t *testing.T) {
			scan := &Scan{began: began, done: make(chan struct{})}
			scan.found = map[netip.Addr][]socket{ip: {finished, finLost, dataLost, recent}, ip.Next(): {finished}}
			end := sync.OnceFunc(func() { close(scan.done) })
			if !tc.late {
				end()
			}
			leftovers := scan.Of(ip, tc.moved)
			end()
			if got := leftovers.sockets(func() bool { return !tc.oldKernel }); !slices.Equal(got, tc.want) {
				t.Errorf("got %v, want %v", got, tc.want)
			}
		})
	}
}

// TestProbeNoticesASocketThatStays stands in for a kernel that reports success and keeps the socket. The probe must not leave it behind.
func TestProbeNoticesASocketThatStays(t *testing.T) {
	netpair.New(t)
	var orphan socket
	err := probeOrphans(func(s socket) error { orphan = s; return nil })
	if err == nil || orphan.unacknowledged != 1 {
		t.Fatalf("the probe of %+v returned %v", orphan, err)
	}
	if err := orphan.destroy(); err == nil {
		t.Error("the probe has left its socket behind")
	}
}
