package tickle

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// probeTimeout bounds the connection of probeOrphans, which a firewall may block.
const probeTimeout = time.Second

// destroysOrphans reports whether the kernel can destroy a closed socket that still waits for an acknowledgement. Before Linux 6.11
// it only emptied the socket's queue, which stopped its timers, so that the socket never expired. Distributions have backported the
// fix, so the version does not tell.
var destroysOrphans = sync.OnceValue(func() bool { return probeOrphans(socket.destroy) == nil })

// probeOrphans leaves a loopback connection in FIN_WAIT1, destroys it, and checks that it is gone.
func probeOrphans(destroy func(socket) error) error {
	listener, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return err
	}
	defer func() { _ = listener.Close() }()
	conn, err := (&net.Dialer{Timeout: probeTimeout}).DialContext(context.Background(), "tcp4", listener.Addr().String())
	if err != nil {
		return err
	}
	peer, err := acceptDeaf(listener)
	if peer != nil {
		defer func() { _ = peer.Close() }()
	}
	if err := errors.Join(err, conn.Close()); err != nil {
		return err
	}
	orphan, found := orphanAt(conn.LocalAddr())
	if !found {
		return errors.New("the kernel does not list the socket")
	}
	if err := destroy(orphan); err != nil {
		return err
	}
	if _, found := orphanAt(conn.LocalAddr()); found {
		return errors.New("the socket still exists")
	}
	return nil
}

// acceptDeaf accepts a connection that acknowledges nothing. Closing it sends a reset, which ends the other side on any kernel.
func acceptDeaf(listener *net.TCPListener) (*net.TCPConn, error) {
	if err := listener.SetDeadline(time.Now().Add(probeTimeout)); err != nil {
		return nil, err
	}
	conn, err := listener.AcceptTCP()
	if err != nil {
		return nil, err
	}
	raw, err := conn.SyscallConn()
	if err != nil {
		return conn, err
	}
	control := raw.Control(func(fd uintptr) { err = dropAll(int(fd)) })
	return conn, errors.Join(control, err, conn.SetLinger(0))
}

// dropAll makes a socket drop every packet.
func dropAll(fd int) error {
	filter := &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	return unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, filter)
}

func orphanAt(address net.Addr) (orphan socket, found bool) {
	eachClosed(1<<unix.BPF_TCP_FIN_WAIT1, func(local netip.AddrPort, s socket) {
		if local.String() == address.String() {
			orphan, found = s, true
		}
	})
	return orphan, found
}
