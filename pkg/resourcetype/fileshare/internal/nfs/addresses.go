package nfs

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/steer"
)

const (
	// tableFD is the steering table's descriptor in the process that holds it, which is the server's second.
	tableFD = 3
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
		socket, err := borrow(srv.PIDs[0], fd)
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
	return errors.Join(errs...)
}

// openTable returns the server's steering table. It creates one that lasts as long as the server's control group.
func openTable(srv *backend.Server) (*os.File, error) {
	if len(srv.PIDs) > 1 {
		return borrow(srv.PIDs[1], tableFD)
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

// borrow duplicates a descriptor of one of the server's processes.
func borrow(pid, fd int) (*os.File, error) {
	process, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return nil, fmt.Errorf("opening process %d: %w", pid, err)
	}
	defer func() { _ = unix.Close(process) }()
	own, err := unix.PidfdGetfd(process, fd, 0)
	if err != nil {
		return nil, fmt.Errorf("duplicating a descriptor of process %d: %w", pid, err)
	}
	return os.NewFile(uintptr(own), "borrowed"), nil
}

// listeningPort returns the port of a listening socket, or 0 for any other file.
func listeningPort(socket *os.File) uint16 {
	if listening, _ := unix.GetsockoptInt(int(socket.Fd()), unix.SOL_SOCKET, unix.SO_ACCEPTCONN); listening == 0 {
		return 0
	}
	switch address, _ := unix.Getsockname(int(socket.Fd())); address := address.(type) {
	case *unix.SockaddrInet4:
		return uint16(address.Port)
	case *unix.SockaddrInet6:
		return uint16(address.Port)
	}
	return 0
}
