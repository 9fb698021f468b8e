package sharefilter

import (
	"slices"

	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/balance"
)

// Registers of the kernel: the first of 16 bytes, the second, and the second word of the first.
const register, secondRegister, secondWord = 1, 2, 9

// Bits of TCP flags, and of what connection tracking says of a connection.
const (
	tcpFIN             = 0x01
	tcpSYN, tcpOpening = 0x02, 0x17 // of FIN, SYN, RST and ACK a first packet has SYN alone
	statusDNAT         = 1 << 5
)

// rule is what a packet must match, and what is done with it then.
type rule = []expr.Any

func all(parts ...[]expr.Any) rule { return slices.Concat(parts...) }

func load(base expr.PayloadBase, offset, length uint32) []expr.Any {
	return []expr.Any{&expr.Payload{DestRegister: register, Base: base, Offset: offset, Len: length}}
}

func compare(op expr.CmpOp, data ...byte) []expr.Any {
	return []expr.Any{&expr.Cmp{Op: op, Register: register, Data: data}}
}

// field matches bytes of a packet's header.
func field(base expr.PayloadBase, offset uint32, data ...byte) []expr.Any {
	return all(load(base, offset, uint32(len(data))), compare(expr.CmpOpEq, data...))
}

func meta(key expr.MetaKey, op expr.CmpOp, data ...byte) []expr.Any {
	return all([]expr.Any{&expr.Meta{Key: key, Register: register}}, compare(op, data...))
}

// protocol matches the one after IP, whatever headers are between.
func protocol(op expr.CmpOp, number byte) []expr.Any { return meta(expr.MetaKeyL4PROTO, op, number) }

func etherType(kind uint16) []expr.Any {
	return meta(expr.MetaKeyPROTOCOL, expr.CmpOpEq, binaryutil.BigEndian.PutUint16(kind)...)
}

// interfaceName is as the kernel compares it.
func interfaceName(name string) []byte {
	b := make([]byte, unix.IFNAMSIZ)
	copy(b, name)
	return b
}

// tracked matches packets of which connection tracking says one of these.
func tracked(key expr.CtKey, bits uint32) []expr.Any {
	none := make([]byte, 4)
	return all([]expr.Any{
		&expr.Ct{Key: key, Register: register},
		&expr.Bitwise{SourceRegister: register, DestRegister: register, Len: 4, Mask: binaryutil.NativeEndian.PutUint32(bits), Xor: none},
	}, compare(expr.CmpOpNeq, none...))
}

// toOriginal matches the packets of connections that were made to an address, whatever it was translated to.
func toOriginal(ip []byte) []expr.Any {
	return all([]expr.Any{&expr.Ct{Key: expr.CtKeyDST, Register: register}}, compare(expr.CmpOpEq, ip...))
}

// ongoing matches TCP segments that do not open a connection.
func ongoing() []expr.Any { return flagsDiffer(tcpOpening, tcpSYN) }

// closing matches TCP segments with a FIN.
func closing() []expr.Any { return flagsDiffer(tcpFIN, 0) }

// flagsDiffer matches TCP segments in which the flags of the mask have another value.
func flagsDiffer(mask, value byte) []expr.Any {
	const flagsOffset = 13

	return all(
		protocol(expr.CmpOpEq, unix.IPPROTO_TCP),
		load(expr.PayloadBaseTransportHeader, flagsOffset, 1),
		[]expr.Any{&expr.Bitwise{SourceRegister: register, DestRegister: register, Len: 1, Mask: []byte{mask}, Xor: []byte{0}}},
		compare(expr.CmpOpNeq, value),
	)
}

// ports matches the packets that a rule is about. They are TCP's or UDP's.
func ports(r *balance.Rule) []expr.Any {
	var match []expr.Any
	switch r.Protocol {
	case balance.TCP:
		match = protocol(expr.CmpOpEq, unix.IPPROTO_TCP)
	case balance.UDP:
		match = protocol(expr.CmpOpEq, unix.IPPROTO_UDP)
	case balance.Both:
	}
	return all(match, load(expr.PayloadBaseTransportHeader, 2, 2),
		compare(expr.CmpOpGte, binaryutil.BigEndian.PutUint16(r.From)...), compare(expr.CmpOpLte, binaryutil.BigEndian.PutUint16(r.To)...))
}

func verdict(kind expr.VerdictKind) []expr.Any { return []expr.Any{&expr.Verdict{Kind: kind}} }

func goTo(chain string) []expr.Any {
	return []expr.Any{&expr.Verdict{Kind: expr.VerdictGoto, Chain: chain}}
}

// forHost makes the kernel take a packet for one that is addressed to this host. TCP drops all others.
func forHost() []expr.Any {
	return []expr.Any{
		&expr.Immediate{Register: register, Data: []byte{unix.PACKET_HOST}},
		&expr.Meta{Key: expr.MetaKeyPKTTYPE, SourceRegister: true, Register: register},
	}
}

// write puts bytes into a packet; csum is the place of the Internet checksum that covers them, 0 for none.
func write(base expr.PayloadBase, offset, csum uint32, data ...byte) []expr.Any {
	p := &expr.Payload{OperationType: expr.PayloadWrite, SourceRegister: register, Base: base, Offset: offset, Len: uint32(len(data))}
	if csum > 0 {
		p.CsumType, p.CsumOffset = expr.CsumTypeInet, csum
	}
	return []expr.Any{&expr.Immediate{Register: register, Data: data}, p}
}
