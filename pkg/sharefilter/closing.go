package sharefilter

import (
	"errors"
	"sync"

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

// lacksLabels reports whether the kernel was built without CONFIG_NF_CONNTRACK_LABELS.
var lacksLabels = sync.OnceValue(func() bool { return unsupported(setLabel(fromClient, clientClosed)) })

// unsupported reports whether the kernel lacks a feature that a rule needs. It changes nothing: the transaction's last
// step always fails, so the kernel discards all steps. The library returns the error of the first step that fails.
func unsupported(r rule) bool {
	err := transaction(func(c *nftables.Conn) error {
		table := c.AddTable(&nftables.Table{Name: "quorate-probe", Family: nftables.TableFamilyIPv4})
		chain := c.AddChain(&nftables.Chain{Name: "probe", Table: table})
		c.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: r})
		c.DelChain(&nftables.Chain{Name: "absent", Table: table})
		return nil
	})
	return errors.Is(err, unix.EOPNOTSUPP)
}

// labelClosing labels the FINs that this host sends. It returns the rules that do so for the FINs that it receives,
// which come from clients and containers.
func (b *builder) labelClosing() []rule {
	if b.unlabelled {
		return nil
	}
	b.chain("closing", setLabel(fromClient, clientClosed), setLabel(fromServer, serverClosed))

	enter := all(closing(), toOriginal(b.ip), []expr.Any{&expr.Verdict{Kind: expr.VerdictJump, Chain: "closing"}})
	output := hook{table: b.table, at: nftables.ChainHookOutput, priority: *nftables.ChainPriorityMangle}
	b.base("closing-out", output, enter)

	return []rule{enter}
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

// bothClosed reports whether both sides have sent a FIN. A connection has no labels if it is older than the rules, or
// if the kernel lacks them. It then counts as open until connection tracking forgets it.
func bothClosed(f *netlink.ConntrackFlow) bool {
	const both = clientClosed | serverClosed

	return len(f.Labels) == labelsSize && f.Labels[labelsSize-1]&both == both
}
