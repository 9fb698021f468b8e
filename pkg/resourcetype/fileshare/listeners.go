package fileshare

import (
	"encoding/binary"
	"net/netip"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// The layout of inet_diag_req_v2 and inet_diag_msg (sock_diag(7)).
const (
	diagRequestSize, diagStatesOffset = 56, 4
	diagPortOffset, diagAddressOffset = 4, 8
)

// listeners returns the local addresses of the TCP sockets that listen on port. It returns none if the kernel cannot be asked:
// the server's own failure to bind reports a conflict then.
func listeners(port uint16) []netip.Addr {
	conn, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, nil)
	if err != nil {
		return nil
	}
	defer func() { _ = conn.Close() }()
	var found []netip.Addr
	for _, family := range []struct{ number, size byte }{{unix.AF_INET, 4}, {unix.AF_INET6, 16}} {
		request := make([]byte, diagRequestSize)
		request[0], request[1] = family.number, unix.IPPROTO_TCP
		binary.NativeEndian.PutUint32(request[diagStatesOffset:], 1<<unix.BPF_TCP_LISTEN)
		sockets, _ := conn.Execute(netlink.Message{Header: netlink.Header{Type: unix.SOCK_DIAG_BY_FAMILY, Flags: netlink.Request | netlink.Dump}, Data: request})
		for _, s := range sockets {
			if len(s.Data) >= diagAddressOffset+16 && binary.BigEndian.Uint16(s.Data[diagPortOffset:]) == port {
				address, _ := netip.AddrFromSlice(s.Data[diagAddressOffset:][:family.size])
				found = append(found, address.Unmap())
			}
		}
	}
	return found
}
