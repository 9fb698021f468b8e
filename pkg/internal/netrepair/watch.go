package netrepair

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/google/nftables"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// Settle is the delay before a removed address or route is restored. `ip address flush` repeats until the interface is empty, and fails
// if addresses return sooner.
const Settle = 20 * time.Millisecond

const newGeneration = unix.NFNL_SUBSYS_NFTABLES<<8 | unix.NFT_MSG_NEWGEN

// backlog bounds the queued notifications, and so the time spent reading them after a large reload.
const backlog = 1 << 20

// Change is an nftables transaction that did not come from any Tables.
type Change struct {
	// Tables are the names of Quorate's shared tables that it touched.
	Tables []string
	// Program is the name of the process that made it, if known.
	Program string
	// Missed means that notifications were lost, so any other table may have changed too.
	Missed bool
}

// Watch calls onChange from a goroutine for each Change, until ctx ends.
func (t *Tables) Watch(ctx context.Context, onChange func(Change)) error {
	// The filter drops the transactions of all agents: lease renewals must wake nothing, and two agents in one network namespace must not
	// undo each other's repairs for ever. BPF loads words as big endian.
	loaded := func(n uint32) uint32 { return binary.BigEndian.Uint32(binary.NativeEndian.AppendUint32(nil, n)) }
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: 12}, // nlmsghdr.nlmsg_pid
		{Code: unix.BPF_ALU | unix.BPF_AND | unix.BPF_K, K: loaded(agentPortMask)},
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: loaded(agentPorts), Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K},
		{Code: unix.BPF_RET | unix.BPF_K, K: 1 << 30},
	}
	var change Change
	return subscribe(ctx, unix.NETLINK_NETFILTER, 1<<(unix.NFNLGRP_NFTABLES-1), filter, func(m *syscall.NetlinkMessage) {
		switch {
		case m == nil:
			change.Missed = true
		case m.Header.Type == newGeneration: // the last message of a transaction
			change.Program = unix.ByteSliceToString(attribute(m.Data, headerSize, unix.NFTA_GEN_PROC_NAME))
		default:
			name := unix.ByteSliceToString(attribute(m.Data, headerSize, tableAttribute))
			if isShared(name) && !slices.Contains(change.Tables, name) {
				change.Tables = append(change.Tables, name)
			}
			return
		}
		if change.Missed || len(change.Tables) > 0 {
			onChange(change)
		}
		change = Change{}
	})
}

func isShared(table string) bool {
	return strings.HasPrefix(table, "quorate") && !strings.Contains(table, pinnedInfix)
}

// Shared lists the names of Quorate's shared tables that exist.
func Shared() ([]string, error) {
	tables, err := new(nftables.Conn).ListTables()
	if err != nil {
		return nil, fmt.Errorf("listing nftables tables: %w", err)
	}
	var names []string
	for _, t := range tables {
		if isShared(t.Name) && !slices.Contains(names, t.Name) {
			names = append(names, t.Name)
		}
	}
	return names, nil
}

// Removal is a removed address, route or routing rule. The zero value means that notifications were lost.
type Removal struct {
	// Address is set for an address.
	Address netip.Prefix
	// Table is set for a route or rule.
	Table int
}

// WatchRemovals calls onRemoval from a goroutine for each Removal, until ctx ends.
func WatchRemovals(ctx context.Context, onRemoval func(Removal)) error {
	const groups = unix.RTMGRP_IPV4_IFADDR | unix.RTMGRP_IPV6_IFADDR | unix.RTMGRP_IPV4_ROUTE | unix.RTMGRP_IPV6_ROUTE |
		unix.RTMGRP_IPV4_RULE | 1<<(unix.RTNLGRP_IPV6_RULE-1)
	return subscribe(ctx, unix.NETLINK_ROUTE, groups, nil, func(m *syscall.NetlinkMessage) {
		switch {
		case m == nil:
			onRemoval(Removal{})
		case m.Header.Type == unix.RTM_DELADDR:
			if ip, ok := netip.AddrFromSlice(attribute(m.Data, unix.SizeofIfAddrmsg, unix.IFA_ADDRESS)); ok {
				onRemoval(Removal{Address: netip.PrefixFrom(ip, int(m.Data[1]))})
			}
		case m.Header.Type == unix.RTM_DELROUTE, m.Header.Type == unix.RTM_DELRULE:
			// Rules have the same header size as routes, and FRA_TABLE equals RTA_TABLE.
			if table := attribute(m.Data, unix.SizeofRtMsg, unix.RTA_TABLE); len(table) == 4 {
				onRemoval(Removal{Table: int(binary.NativeEndian.Uint32(table))})
			}
		}
	})
}

// WatchAdditions calls onAddition from a goroutine for each new IPv4 address, until ctx ends. The zero address stands
// for notifications that were lost.
func WatchAdditions(ctx context.Context, onAddition func(netip.Addr)) error {
	return subscribe(ctx, unix.NETLINK_ROUTE, unix.RTMGRP_IPV4_IFADDR, nil, func(m *syscall.NetlinkMessage) {
		switch {
		case m == nil:
			onAddition(netip.Addr{})
		case m.Header.Type == unix.RTM_NEWADDR:
			ip, _ := netip.AddrFromSlice(attribute(m.Data, unix.SizeofIfAddrmsg, unix.IFA_ADDRESS))
			onAddition(ip)
		}
	})
}

func attribute(payload []byte, offset int, kind uint16) []byte {
	d, err := netlink.NewAttributeDecoder(payload[min(offset, len(payload)):])
	for err == nil && d.Next() {
		if d.Type() == kind {
			return d.Bytes()
		}
	}
	return nil
}

// subscribe delivers the notifications of multicast groups, and nil after some were lost.
func subscribe(ctx context.Context, protocol int, groups uint32, filter []unix.SockFilter, deliver func(*syscall.NetlinkMessage)) error {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, protocol)
	if err != nil {
		return fmt.Errorf("subscribing to network changes: %w", err)
	}
	socket := os.NewFile(uintptr(fd), "netlink")
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, backlog) // a smaller buffer only overflows sooner
	if len(filter) > 0 {
		err = unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]})
	}
	raw, rawErr := socket.SyscallConn()
	if err := errors.Join(err, rawErr, unix.Bind(fd, &unix.SockaddrNetlink{Family: unix.AF_NETLINK, Groups: groups})); err != nil {
		return fmt.Errorf("subscribing to network changes: %w", errors.Join(err, socket.Close()))
	}
	context.AfterFunc(ctx, func() { _ = socket.Close() })
	go func() {
		buffer := make([]byte, 32<<10)
		for ctx.Err() == nil {
			// Read returns when the socket is closed, or when the poller has seen an overflow.
			_ = raw.Control(func(fd uintptr) { drain(int(fd), buffer, deliver) })
			_ = raw.Read(func(fd uintptr) bool {
				drain(int(fd), buffer, deliver)
				return false
			})
			time.Sleep(Settle)
		}
	}()
	return nil
}

// drain reads until the socket is empty. It reports a loss last, because the kernel keeps dropping notifications until then.
func drain(fd int, buffer []byte, deliver func(*syscall.NetlinkMessage)) {
	lost := false
	for {
		n, err := unix.Read(fd, buffer)
		if errors.Is(err, unix.ENOBUFS) {
			lost = true
			continue
		}
		if err != nil {
			break
		}
		messages, err := syscall.ParseNetlinkMessage(buffer[:n])
		lost = lost || err != nil
		for i := range messages {
			deliver(&messages[i])
		}
	}
	if lost {
		deliver(nil)
	}
}
