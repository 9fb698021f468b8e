// Package natbypass keeps the NAT rules of host ports and NodePorts, which match every local address, from taking the
// connections to a group's ports. The kernel applies only the first translation, so it translates them to themselves.
package natbypass

import (
	"encoding/binary"
	"errors"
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
	{"4", unix.NFPROTO_IPV4, 16, 4, nftables.TypeIPAddr},
	{"6", unix.NFPROTO_IPV6, 24, 16, nftables.TypeIP6Addr},
}

// Rules is the table of one host.
type Rules struct{ installed []netip.AddrPort }

// Set makes the table have exactly these TCP ports, also after a firewall reload. Port 0 stands for every TCP or
// UDP socket that is bound to that very address.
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
	isBound := []expr.Any{&expr.Socket{Key: expr.SocketKeyWildcard, Register: 1}, &expr.Cmp{Register: 1, Data: []byte{0}}}
	for _, f := range families {
		key := nftables.MustConcatSetType(f.address, nftables.TypeInetService)
		byPort := &nftables.Set{Table: table, Name: "ports" + f.name, KeyType: key}
		byAddress := &nftables.Set{Table: table, Name: "addresses" + f.name, KeyType: f.address}
		withPort, withoutPort := f.elements(ports)
		if err := errors.Join(addSet(c, byPort, withPort), addSet(c, byAddress, withoutPort)); err != nil {
			return err
		}
		c.AddRule(&nftables.Rule{Table: table, Chain: in, Exprs: f.rule(f.matchPort(byPort), nil)})
		c.AddRule(&nftables.Rule{Table: table, Chain: own, Exprs: f.rule(f.matchPort(byPort), nil)})
		matchAddress := []expr.Any{f.destination(), lookup(byAddress)}
		c.AddRule(&nftables.Rule{Table: table, Chain: in, Exprs: f.rule(matchAddress, isBound)})
	}
	return nil
}

func addSet(c *nftables.Conn, set *nftables.Set, elements []nftables.SetElement) error {
	err := c.AddSet(set, nil)
	for part := range slices.Chunk(elements, chunk) {
		err = errors.Join(err, c.SetAddElements(set, part))
	}
	return err
}

func (f family) elements(ports []netip.AddrPort) (withPort, withoutPort []nftables.SetElement) {
	for _, p := range ports {
		switch address := p.Addr().AsSlice(); {
		case len(address) != int(f.size):
		case p.Port() == 0:
			withoutPort = append(withoutPort, nftables.SetElement{Key: address})
		default:
			key := append(binary.BigEndian.AppendUint16(address, p.Port()), 0, 0)
			withPort = append(withPort, nftables.SetElement{Key: key})
		}
	}
	return withPort, withoutPort
}

func (f family) destination() expr.Any {
	return &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: f.offset, Len: f.size}
}

func lookup(set *nftables.Set) expr.Any {
	return &expr.Lookup{SourceRegister: 1, SetName: set.Name, SetID: set.ID}
}

// matchPort is "ip daddr . tcp dport @set".
func (f family) matchPort(set *nftables.Set) []expr.Any {
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1}, &expr.Cmp{Register: 1, Data: []byte{unix.IPPROTO_TCP}},
		f.destination(),
		&expr.Payload{DestRegister: unix.NFT_REG32_00 + f.size/4, Base: expr.PayloadBaseTransportHeader, Offset: 2, Len: 2},
		lookup(set),
	}
}

// rule is "MATCH CONDITION dnat to ip daddr".
func (f family) rule(match, condition []expr.Any) []expr.Any {
	version := []expr.Any{&expr.Meta{Key: expr.MetaKeyNFPROTO, Register: 1}, &expr.Cmp{Register: 1, Data: []byte{f.protocol}}}
	translate := &expr.NAT{Type: expr.NATTypeDestNAT, Family: uint32(f.protocol), RegAddrMin: 1}
	return slices.Concat(version, match, condition, []expr.Any{f.destination(), translate})
}
