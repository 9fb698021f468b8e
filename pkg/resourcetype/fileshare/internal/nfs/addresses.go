package nfs

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/internal/steer"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

const (
	// heldFD is the descriptor of the steering table in the server's second process, and of a marker in each further one.
	heldFD = 3
	// maxListenerFD bounds the search for Ganesha's listening sockets, which it opens before it serves any file.
	maxListenerFD = 1024
)

// serveAddresses makes the server reachable on all its addresses. Ganesha binds to one; the kernel steers connections to the others
// to the same sockets. A failure leaves the first address working, and Maintain reports it.
func (r *run) serveAddresses(srv *backend.Server) {
	others := slices.DeleteFunc(slices.Clone(srv.Addresses), func(a netip.Addr) bool { return a == r.Address })
	if slices.Equal(others, r.Steered) && r.SteerError == "" {
		return
	}
	if err := steerTo(srv, r.Steered, others); err != nil {
		r.Steered, r.SteerError = append(r.Steered, slices.DeleteFunc(others, func(a netip.Addr) bool { return slices.Contains(r.Steered, a) })...), err.Error()
		return
	}
	r.Steered, r.SteerError = others, ""
}

func steerTo(srv *backend.Server, before, addresses []netip.Addr) error {
	if len(addresses) == 0 && len(srv.PIDs) == 1 {
		return nil
	}
	table, err := openTable(srv)
	if err != nil {
		return err
	}
	defer func() { _ = table.Close() }()
	var errs []error
	for fd, found := 0, 0; found < 2 && fd < maxListenerFD; fd++ {
		socket, err := proc.Borrow(srv.PIDs[0], fd)
		if errors.Is(err, unix.EBADF) {
			continue
		}
		if err != nil {
			return err
		}
		if port := listeningPort(socket); port == nfsPort || port == mountPort {
			found++
			for _, a := range addresses {
				errs = append(errs, steer.Add(table, netip.AddrPortFrom(a, port), socket))
			}
		}
		errs = append(errs, socket.Close())
	}
	for _, a := range before {
		if !slices.Contains(addresses, a) {
			errs = append(errs, steer.Remove(table, netip.AddrPortFrom(a, nfsPort)), steer.Remove(table, netip.AddrPortFrom(a, mountPort)))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	return mark(srv, addresses)
}

// mark keeps a socket listening on each steered address, because tickle ACKs wait for one. Steering takes precedence, so such a
// marker gets no connections.
func mark(srv *backend.Server, addresses []netip.Addr) error {
	missing := slices.Clone(addresses)
	for _, pid := range srv.PIDs[2:] {
		marker, err := proc.Borrow(pid, heldFD)
		if err != nil {
			return err
		}
		if a := localAddress(marker).Addr(); slices.Contains(addresses, a) {
			missing = slices.DeleteFunc(missing, func(other netip.Addr) bool { return other == a })
			err = unix.Listen(int(marker.Fd()), 0)
		} else if listeningPort(marker) != 0 {
			err = unix.Shutdown(int(marker.Fd()), unix.SHUT_RDWR)
		}
		if err := errors.Join(err, marker.Close()); err != nil {
			return err
		}
	}
	for _, a := range missing {
		var config net.ListenConfig
		config.SetMultipathTCP(false)
		listener, err := config.Listen(context.Background(), "tcp", netip.AddrPortFrom(a, nfsPort).String())
		if err != nil {
			return err
		}
		marker, err := listener.(*net.TCPListener).File()
		if err == nil {
			err = errors.Join(srv.Hold(marker), marker.Close())
		}
		if err := errors.Join(err, listener.Close()); err != nil {
			return err
		}
	}
	return nil
}

// openTable returns the server's steering table. It creates one that lasts as long as the server's control group.
func openTable(srv *backend.Server) (*os.File, error) {
	if len(srv.PIDs) > 1 {
		return proc.Borrow(srv.PIDs[1], heldFD)
	}
	table, link, err := steer.New()
	if err != nil {
		return nil, err
	}
	if err := errors.Join(srv.Hold(table, link), link.Close()); err != nil {
		return nil, errors.Join(err, table.Close())
	}
	return table, nil
}

// listeningPort returns the port of a listening socket, or 0 for any other file.
func listeningPort(socket *os.File) uint16 {
	if listening, _ := unix.GetsockoptInt(int(socket.Fd()), unix.SOL_SOCKET, unix.SO_ACCEPTCONN); listening == 0 {
		return 0
	}
	return localAddress(socket).Port()
}

func localAddress(socket *os.File) netip.AddrPort {
	switch address, _ := unix.Getsockname(int(socket.Fd())); address := address.(type) {
	case *unix.SockaddrInet4:
		return netip.AddrPortFrom(netip.AddrFrom4(address.Addr), uint16(address.Port))
	case *unix.SockaddrInet6:
		return netip.AddrPortFrom(netip.AddrFrom16(address.Addr), uint16(address.Port))
	}
	return netip.AddrPort{}
}
