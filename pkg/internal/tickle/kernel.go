package tickle

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// network is the host's TCP stack.
type network interface {
	// connections returns the open connections of those local addresses that are keys of the argument.
	connections(of map[netip.Addr]bool) (lists, error)
	// listeners returns the listening sockets. A wildcard listener has the zero address.
	listeners() (map[netip.AddrPort]bool, error)
	tickle(ip netip.Addr, list []connection) error
}

// kernel implements network in the network namespace of the calling thread.
type kernel struct{}

// openStates are the states in which the client may still be waiting. In FIN_WAIT1 it has not seen the server close.
const openStates = 1<<unix.BPF_TCP_ESTABLISHED | 1<<unix.BPF_TCP_CLOSE_WAIT | 1<<unix.BPF_TCP_FIN_WAIT1

func (kernel) connections(of map[netip.Addr]bool) (lists, error) {
	found := lists{}
	err := eachSocket(openStates, 0, func(local, remote netip.AddrPort, _ []byte) {
		// A client on this host has the virtual IP as its own address, and a link-local one is not reachable without its zone.
		if ip := local.Addr(); of[ip] && remote.Addr() != ip && !remote.Addr().IsLinkLocalUnicast() {
			found[ip] = append(found[ip], connection{client: remote, port: local.Port()})
		}
	})
	return found, err
}

func (kernel) listeners() (map[netip.AddrPort]bool, error) {
	found := map[netip.AddrPort]bool{}
	err := eachSocket(1<<unix.BPF_TCP_LISTEN, 0, func(local, _ netip.AddrPort, _ []byte) {
		if local.Addr().IsUnspecified() {
			local = netip.AddrPortFrom(netip.Addr{}, local.Port())
		}
		found[local] = true
	})
	return found, err
}

// Sizes of struct inet_diag_req_v2 and struct inet_diag_msg (sock_diag(7)).
const requestSize, replySize = 56, 72

// eachSocket visits the TCP sockets in the given states. An IPv4 connection of a dual-stack socket is reported as IPv4. Unlike
// netlink.SocketDiagTCP, it lets the kernel skip the other states, of which TIME_WAIT is the most frequent on a busy server.
func eachSocket(states uint32, extensions byte, visit func(local, remote netip.AddrPort, message []byte)) error {
	for family, size := range map[byte]int{unix.AF_INET: 4, unix.AF_INET6: 16} {
		query := make([]byte, requestSize)
		query[0], query[1], query[2] = family, unix.IPPROTO_TCP, extensions
		binary.NativeEndian.PutUint32(query[4:], states)
		request := nl.NewNetlinkRequest(nl.SOCK_DIAG_BY_FAMILY, unix.NLM_F_DUMP)
		request.AddRawData(query)
		err := request.ExecuteIter(unix.NETLINK_INET_DIAG, nl.SOCK_DIAG_BY_FAMILY, func(m []byte) bool {
			if len(m) >= replySize {
				visit(endpoint(m[8:8+size], m[4:]), endpoint(m[24:24+size], m[6:]), m)
			}
			return true
		})
		if err != nil && !errors.Is(err, nl.ErrDumpInterrupted) {
			return fmt.Errorf("listing TCP sockets (the kernel needs the module tcp_diag): %w", err)
		}
	}
	return nil
}

func endpoint(address, port []byte) netip.AddrPort {
	ip, _ := netip.AddrFromSlice(address)
	return netip.AddrPortFrom(ip.Unmap(), binary.BigEndian.Uint16(port))
}

const (
	// sendBuffer holds a whole list. A segment for a client that is switched off occupies it until address resolution fails.
	sendBuffer = MaxPerAddress << 10
	// burst segments are sent at a time, so that the answers do not displace heartbeats from the receive queue.
	burst, burstPause = 64, time.Millisecond
)

// tickle sends through the IP stack, so that source routes and the address guard apply. It tries every connection, and returns
// the last error.
func (kernel) tickle(ip netip.Addr, list []connection) error {
	family := unix.AF_INET6
	if ip.Is4() {
		family = unix.AF_INET
	}
	fd, err := unix.Socket(family, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.IPPROTO_TCP)
	if err != nil {
		return fmt.Errorf("opening a raw socket: %w", err)
	}
	defer func() { _ = unix.Close(fd) }()
	// Both sizes are optimisations. The socket receives a copy of the address's TCP traffic, and never reads it.
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, 0)
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUFFORCE, sendBuffer)
	if err := unix.Bind(fd, sockaddr(ip)); err != nil {
		return fmt.Errorf("binding a raw socket to %s: %w", ip, err)
	}
	for i, c := range list {
		if failed := unix.Sendto(fd, segment(ip, c), 0, sockaddr(c.client.Addr())); failed != nil {
			err = fmt.Errorf("sending to %s: %w", c.client, failed)
		}
		if i%burst == burst-1 {
			time.Sleep(burstPause)
		}
	}
	return err
}

func sockaddr(ip netip.Addr) unix.Sockaddr {
	if ip.Is4() {
		return &unix.SockaddrInet4{Addr: ip.As4()}
	}
	return &unix.SockaddrInet6{Addr: ip.As16()}
}

// segment builds the TCP header of a tickle ACK.
func segment(ip netip.Addr, c connection) []byte {
	const (
		size    = 20
		flagACK = 0x10
		// window is the value that CTDB uses, so capture filters for its tickles match.
		window = 1234
	)
	header := make([]byte, size)
	binary.BigEndian.PutUint16(header, c.port)
	binary.BigEndian.PutUint16(header[2:], c.client.Port())
	header[12], header[13] = size/4<<4, flagACK
	binary.BigEndian.PutUint16(header[14:], window)

	// The pseudo-headers of IPv4 and IPv6 have the same sum: both addresses, the protocol and the length.
	sum := uint32(unix.IPPROTO_TCP + size)
	for _, part := range [][]byte{ip.AsSlice(), c.client.Addr().AsSlice(), header} {
		for ; len(part) > 0; part = part[2:] {
			sum += uint32(binary.BigEndian.Uint16(part))
		}
	}
	for sum > 0xffff {
		sum = sum&0xffff + sum>>16
	}
	binary.BigEndian.PutUint16(header[16:], ^uint16(sum))
	return header
}
