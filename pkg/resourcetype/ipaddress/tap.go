package ipaddress

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"

	"golang.org/x/sys/unix"
)

// maxFiltered keeps a tap's filter within the kernel's default memory limit. With more addresses, a tap passes all.
const maxFiltered = 256

// A tap queues the ARP messages and neighbour advertisements in which other machines claim certain addresses. Its owner
// polls it, so a busy network never wakes the agent.
type tap struct{ fd int }

// openTap listens on an interface for addresses, which must be of one family.
func openTap(link int, addresses []netip.Addr) (*tap, error) {
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, fmt.Errorf("opening a raw socket: %w", err)
	}
	kind := uint16(etherIPv6)
	if addresses[0].Is4() {
		kind = etherARP
	}
	protocol := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, kind))
	filter := claimFilter(addresses)
	program := &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	err = errors.Join(
		unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, program),
		unix.Bind(fd, &unix.SockaddrLinklayer{Ifindex: link, Protocol: protocol}))
	if err != nil {
		return nil, fmt.Errorf("listening on interface %d: %w", link, errors.Join(err, unix.Close(fd)))
	}
	return &tap{fd: fd}, nil
}

// claimFilter compares the last four bytes of an ARP message's sender, or of an advertisement's target.
func claimFilter(addresses []netip.Addr) []unix.SockFilter {
	const load, ifEqual = unix.BPF_LD | unix.BPF_ABS, unix.BPF_JMP | unix.BPF_JEQ
	const arpSender, nextHeader, icmp = etherLen + 14, etherLen + 6, etherLen + ip6Len
	accept, drop := unix.SockFilter{Code: unix.BPF_RET, K: maxClaim}, unix.SockFilter{Code: unix.BPF_RET}
	filter := []unix.SockFilter{{Code: load, K: arpSender}}
	if addresses[0].Is6() {
		filter = []unix.SockFilter{
			{Code: load | unix.BPF_B, K: nextHeader}, {Code: ifEqual, K: protocolICMPv6, Jt: 1}, drop,
			{Code: load | unix.BPF_B, K: icmp}, {Code: ifEqual, K: ndAdvertisement, Jt: 1}, drop,
			{Code: load, K: icmp + ndLen - 4},
		}
	}
	if len(addresses) > maxFiltered {
		return append(filter, accept)
	}
	for _, ip := range addresses {
		b := ip.As16()
		filter = append(filter, unix.SockFilter{Code: ifEqual, K: binary.BigEndian.Uint32(b[12:]), Jf: 1}, accept)
	}
	return append(filter, drop)
}

// maxClaim is the longest frame that a tap reads.
const maxClaim = 256

// drain passes the queued frames to take. It skips errors: the socket resumes when its interface is up again.
func (t *tap) drain(take func(frame []byte)) {
	var frame [maxClaim]byte
	for range maxQueuedFrames {
		n, from, err := unix.Recvfrom(t.fd, frame[:], 0)
		if err != nil {
			return
		}
		// The kernel also marks frames of other VLANs in this way.
		if link, ok := from.(*unix.SockaddrLinklayer); ok && link.Pkttype != unix.PACKET_OTHERHOST {
			take(frame[:n])
		}
	}
}

func (t *tap) close() { _ = unix.Close(t.fd) }
