package sharefilter

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/balance"
)

// Connections implements Filter.
func (k *Kernel) Connections(ctx context.Context) (int, error) {
	if err := ctx.Err(); err != nil {
		return 0, err
	}
	flows, err := k.flows()
	n := 0
	for _, f := range flows {
		if isOpen(f) {
			n++
		}
	}
	return n, err
}

// isOpen reports whether a TCP connection can still carry data. A client that has sent its request may close its own
// direction, and then wait for the reply.
func isOpen(f *netlink.ConntrackFlow) bool {
	tcp, ok := f.ProtoInfo.(*netlink.ProtoInfoTCP)
	if ok && tcp.State == nl.TCP_CONNTRACK_TIME_WAIT {
		return !bothClosed(f)
	}
	return ok && tcp.State >= nl.TCP_CONNTRACK_ESTABLISHED && tcp.State <= nl.TCP_CONNTRACK_LAST_ACK
}

// flows are what connection tracking knows of packets to the address.
func (k *Kernel) flows() ([]*netlink.ConntrackFlow, error) {
	all, err := netlink.ConntrackTableList(netlink.ConntrackTable, k.family())
	if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) { // connections come and go
		return nil, fmt.Errorf("listing the connections to the balanced address %s: %w", k.cfg.Address.Addr(), err)
	}
	var ours []*netlink.ConntrackFlow
	for _, f := range all {
		if f != nil && k.isTo(f.Forward.DstIP) {
			ours = append(ours, f)
		}
	}
	return ours, nil
}

func (k *Kernel) family() netlink.InetFamily {
	if k.cfg.Address.Addr().Is4() {
		return unix.AF_INET
	}
	return unix.AF_INET6
}

func (k *Kernel) isTo(ip net.IP) bool {
	a, _ := netip.AddrFromSlice(ip)
	return a.Unmap() == k.cfg.Address.Addr()
}

// matching chooses flows to the address.
type matching struct {
	k     *Kernel
	match func(*netlink.ConntrackFlow) bool
}

// MatchConntrackFlow implements netlink.CustomConntrackFilter.
func (m matching) MatchConntrackFlow(f *netlink.ConntrackFlow) bool {
	return m.k.isTo(f.Forward.DstIP) && m.match(f)
}

// forget deletes flows to the address from connection tracking.
func (k *Kernel) forget(match func(*netlink.ConntrackFlow) bool) error {
	_, err := netlink.ConntrackDeleteFilters(netlink.ConntrackTable, k.family(), matching{k, match})
	if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
		return fmt.Errorf("clearing the connection tracking entries of the balanced address %s: %w", k.cfg.Address.Addr(), err)
	}
	return nil
}

// forgetMoved lets datagrams go to the target that answers them now: the kernel would send them where it has sent the client's first one.
func (k *Kernel) forgetMoved() error {
	h := k.set.held
	if h == nil || len(k.cfg.Containers) == 0 {
		return nil
	}
	return k.forget(func(f *netlink.ConntrackFlow) bool {
		if f.Forward.Protocol != unix.IPPROTO_UDP {
			return false
		}
		want, to := k.cfg.Address.Addr(), k.answers(balance.UDP, f)
		if to == balance.Nobody {
			return false
		}
		if name := h.Containers[to]; name != "" {
			want = k.cfg.Containers[name]
		}
		is, _ := netip.AddrFromSlice(f.Reverse.SrcIP)
		return is.Unmap() != want
	})
}

// answers is the index of the target of this node that new packets of a flow are for, or balance.Nobody.
func (k *Kernel) answers(protocol balance.Protocol, f *netlink.ConntrackFlow) uint8 {
	h := k.set.held
	if h == nil {
		return balance.Nobody
	}
	ip, _ := netip.AddrFromSlice(f.Forward.SrcIP)
	client := netip.AddrPortFrom(ip.Unmap(), f.Forward.SrcPort)
	for i := range h.Rules {
		r := &h.Rules[i]
		if r.Rule.Protocol != balance.Both && r.Rule.Protocol != protocol || f.Forward.DstPort < r.Rule.From || f.Forward.DstPort > r.Rule.To {
			continue
		}
		if len(r.Targets) == 0 {
			return balance.Nobody
		}
		return r.Targets[k.cfg.BucketOf(&r.Rule, client)]
	}
	return h.Rest
}

// CutConnections implements Filter.
func (k *Kernel) CutConnections(ctx context.Context) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	if k.set == nil {
		return fmt.Errorf("cannot select the connections to the balanced address %s to close: set this host's share first", k.cfg.Address.Addr())
	}
	flows, err := k.flows()
	if err != nil {
		return err
	}
	foreign := func(f *netlink.ConntrackFlow) bool {
		return isOpen(f) && k.answers(balance.TCP, f) == balance.Nobody
	}
	for _, f := range flows {
		// What a container answers is no socket of this host.
		if foreign(f) && k.isTo(f.Reverse.SrcIP) {
			if err := k.destroy(f); err != nil {
				return err
			}
		}
	}
	return k.forget(foreign)
}

// destroy ends the host's socket of a connection, which tells the client.
func (k *Kernel) destroy(f *netlink.ConntrackFlow) error {
	// struct inet_diag_req_v2 of linux/inet_diag.h, for any interface and any socket of this connection.
	request := []byte{byte(k.family()), unix.IPPROTO_TCP, 0, 0, 0xff, 0xff, 0xff, 0xff}
	request = binary.BigEndian.AppendUint16(request, f.Forward.DstPort)
	request = binary.BigEndian.AppendUint16(request, f.Forward.SrcPort)
	for _, ip := range []net.IP{f.Forward.DstIP, f.Forward.SrcIP} {
		a, _ := netip.AddrFromSlice(ip)
		field := make([]byte, 16)
		copy(field, a.Unmap().AsSlice())
		request = append(request, field...)
	}
	request = append(request, 0, 0, 0, 0, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff)
	err := destroyConnected(request)
	// Where the kernel cannot do it, the connection is forgotten like a container's.
	if err != nil && !errors.Is(err, unix.ENOENT) && !errors.Is(err, unix.EOPNOTSUPP) {
		return fmt.Errorf("closing the connection from %s: %w", f.Forward.SrcIP, err)
	}
	return nil
}

// destroyConnected ends the socket that a struct inet_diag_req_v2 names. If that socket is gone, the kernel finds the
// port's listener instead. This function therefore looks first, and names the socket that it has seen by its cookie.
func destroyConnected(request []byte) error {
	const stateInReply, cookieInReply, cookieInRequest, cookieSize = 1, 44, 48, 8

	query := nl.NewNetlinkRequest(nl.SOCK_DIAG_BY_FAMILY, 0)
	query.AddRawData(request)
	replies, err := query.Execute(unix.NETLINK_INET_DIAG, nl.SOCK_DIAG_BY_FAMILY)
	if err != nil {
		return err
	}
	if len(replies) != 1 || len(replies[0]) < cookieInReply+cookieSize {
		return errors.New("the kernel's description of the socket is incomplete")
	}

	socket := replies[0]
	if socket[stateInReply] == unix.BPF_TCP_LISTEN {
		return nil
	}

	destroy := nl.NewNetlinkRequest(nl.SOCK_DESTROY, unix.NLM_F_ACK)
	destroy.AddRawData(slices.Concat(request[:cookieInRequest], socket[cookieInReply:cookieInReply+cookieSize]))
	_, err = destroy.Execute(unix.NETLINK_INET_DIAG, 0)
	if errors.Is(err, unix.ESTALE) { // the socket has ended meanwhile; newer kernels say ENOENT
		return nil
	}
	return err
}
