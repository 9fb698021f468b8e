// Package natbypass keeps the NAT rules of host ports and NodePorts, which match every local address, from taking the
// connections to a group's ports. The kernel applies only the first translation, so it translates them to themselves.
package natbypass

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/internal/netrepair"
)

// chunk is how many elements fit into a netlink attribute.
const chunk = 400

// family describes the destination address in one version of IP.
type family struct {
	name         string
	protocol     byte
	offset, size uint32
	address      nftables.SetDatatype
}

var families = []family{
	{"ports4", unix.NFPROTO_IPV4, 16, 4, nftables.TypeIPAddr},
	{"ports6", unix.NFPROTO_IPV6, 24, 16, nftables.TypeIP6Addr},
}

// Rules is the table of one host.
type Rules struct{ installed []netip.AddrPort }

// Set makes the table have exactly these TCP ports, also after a firewall reload.
func (r *Rules) Set(ports []netip.AddrPort) error {
	c := &nftables.Conn{}
	table := &nftables.Table{Name: "quorate-ports", Family: nftables.TableFamilyINet}
	rules, _ := c.GetRules(table, &nftables.Chain{Name: "in"}) // the table may be missing
	if slices.Equal(ports, r.installed) && (len(rules) > 0) == (len(ports) > 0) {
		return nil
	}
	netrepair.Delete(c, table)
	if len(ports) > 0 {
		if err := define(c, table, ports); err != nil {
			return err
		}
	}
	if err := c.Flush(); err != nil {
		return fmt.Errorf("writing the nftables table %s: %w", table.Name, err)
	}
	r.installed = ports
	return nil
}

func define(c *nftables.Conn, table *nftables.Table, ports []netip.AddrPort) error {
	c.AddTable(table)
	chain := func(name string, hook *nftables.ChainHook) *nftables.Chain {
		priority := *nftables.ChainPriorityNATDest - 5 // after the load balancers, and before everybody else
		return c.AddChain(&nftables.Chain{
			Name: name, Table: table, Type: nftables.ChainTypeNAT, Hooknum: hook, Priority: &priority,
		})
	}
	in, own := chain("in", nftables.ChainHookPrerouting), chain("own", nftables.ChainHookOutput)
	// Without a listener, a client is better off with the pod. The kernel cannot check that for the host's own packets.
	hasListener := []expr.Any{
		&expr.Socket{Key: expr.SocketKeyTransparent, Register: 1}, &expr.Cmp{Register: 1, Data: []byte{0}},
	}
	for _, f := range families {
		key := nftables.MustConcatSetType(f.address, nftables.TypeInetService)
		set := &nftables.Set{Table: table, Name: f.name, KeyType: key}
		if err := c.AddSet(set, nil); err != nil {
			return err
		}
		for part := range slices.Chunk(f.elements(ports), chunk) {
			if err := c.SetAddElements(set, part); err != nil {
				return err
			}
		}
		c.AddRule(&nftables.Rule{Table: table, Chain: in, Exprs: f.rule(set, hasListener)})
		c.AddRule(&nftables.Rule{Table: table, Chain: own, Exprs: f.rule(set, nil)})
	}
	return nil
}

func (f family) elements(ports []netip.AddrPort) (list []nftables.SetElement) {
	for _, p := range ports {
		if address := p.Addr().AsSlice(); len(address) == int(f.size) {
			list = append(list, nftables.SetElement{Key: append(binary.BigEndian.AppendUint16(address, p.Port()), 0, 0)})
		}
	}
	return list
}

// rule is "ip daddr . tcp dport @set CONDITION dnat to ip daddr".
func (f family) rule(set *nftables.Set, condition []expr.Any) []expr.Any {
	destination := &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: f.offset, Len: f.size}
	match := []expr.Any{
		&expr.Meta{Key: expr.MetaKeyNFPROTO, Register: 1}, &expr.Cmp{Register: 1, Data: []byte{f.protocol}},
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1}, &expr.Cmp{Register: 1, Data: []byte{unix.IPPROTO_TCP}},
		destination,
		&expr.Payload{DestRegister: unix.NFT_REG32_00 + f.size/4, Base: expr.PayloadBaseTransportHeader, Offset: 2, Len: 2},
		&expr.Lookup{SourceRegister: 1, SetName: set.Name, SetID: set.ID},
	}
	translate := &expr.NAT{Type: expr.NATTypeDestNAT, Family: uint32(f.protocol), RegAddrMin: 1}
	return slices.Concat(match, condition, []expr.Any{destination, translate})
}
