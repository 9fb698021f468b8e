package sharefilter

import (
	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Connection tracking does not remember who has sent a FIN. It takes a retransmitted FIN for that of the other side, and
// then reports TIME_WAIT for a connection that still carries data. A Linux client retransmits its FIN whenever the
// server delays its acknowledgement, so this is common. Our rules therefore record each side's FIN in a connection
// label. Unlike a connection mark, a label cannot disturb an administrator's policy routing.
const (
	// labelsSize is the size of a connection's labels. Ours are in the last byte, because others count from the first.
	labelsSize = 16

	clientClosed, serverClosed = 0x40, 0x80

	// These are the values of enum ip_conntrack_dir.
	fromClient, fromServer = 0, 1
)

// labelClosing labels the FINs that this host sends. It returns the rule that does so for the FINs that it receives,
// which come from clients and containers.
func (b *builder) labelClosing() rule {
	b.chain("closing", setLabel(fromClient, clientClosed), setLabel(fromServer, serverClosed))

	enter := all(closing(), toOriginal(b.ip), []expr.Any{&expr.Verdict{Kind: expr.VerdictJump, Chain: "closing"}})
	output := hook{table: b.table, at: nftables.ChainHookOutput, priority: *nftables.ChainPriorityMangle}
	b.base("closing-out", output, enter)

	return enter
}

// closing matches TCP segments with a FIN.
func closing() []expr.Any {
	const flagsOffset, fin = 13, 0x01

	return all(
		protocol(expr.CmpOpEq, unix.IPPROTO_TCP),
		load(expr.PayloadBaseTransportHeader, flagsOffset, 1),
		[]expr.Any{&expr.Bitwise{SourceRegister: register, DestRegister: register, Len: 1, Mask: []byte{fin}, Xor: []byte{0}}},
		compare(expr.CmpOpNeq, 0),
	)
}

// setLabel adds a label to the connection of a packet that travels in the given direction. Other labels stay.
func setLabel(direction, label byte) rule {
	labels := make([]byte, labelsSize)
	labels[labelsSize-1] = label

	return all(
		[]expr.Any{&expr.Ct{Key: expr.CtKeyDIRECTION, Register: register}},
		compare(expr.CmpOpEq, direction),
		[]expr.Any{
			&expr.Immediate{Register: register, Data: labels},
			&expr.Ct{Key: expr.CtKeyLABELS, SourceRegister: true, Register: register},
		},
	)
}

// bothClosed reports whether both sides have sent a FIN. A connection that is older than the rules has no labels, and so
// counts as open until connection tracking forgets it.
func bothClosed(f *netlink.ConntrackFlow) bool {
	const both = clientClosed | serverClosed

	return len(f.Labels) == labelsSize && f.Labels[labelsSize-1]&both == both
}
