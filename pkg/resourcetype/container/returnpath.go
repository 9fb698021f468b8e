package container

import (
	"fmt"
	"net"
	"net/netip"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// viaHost is the connection mark, and the routing table, of replies that return through the host.
const viaHost = 0x71

// hostGateway stands for the host in the container's routes. A permanent neighbour entry maps it to the bridge's MAC
// address, so no machine needs to have it, and the host's own addresses may change.
func hostGateway(container netip.Addr) net.IP {
	if container.Is4() {
		return net.IPv4(169, 254, 0, viaHost)
	}
	return net.ParseIP("fe80::71")
}

// returnThroughHost makes a Bridged container send its replies to the host if the request came from there.
//
// A balancer translates only the destination of such a request, so the container sees the client's address. A direct
// reply would have the container's address as its source, and the client would discard it. The host translates the
// reply back, and its address guard drops it when the lease ends. Other traffic stays direct.
func (c *cable) returnThroughHost(h *netlink.Handle, link netlink.Link, namespace int) error {
	index := link.Attrs().Index
	gateway := hostGateway(c.address.Addr())
	family := netlink.FAMILY_V6
	if c.address.Addr().Is4() {
		family = netlink.FAMILY_V4
	}
	host := &netlink.Neigh{LinkIndex: index, IP: gateway, HardwareAddr: c.hostMAC(), State: netlink.NUD_PERMANENT}
	if err := h.NeighAdd(host); err != nil {
		return err
	}
	tables := []int{viaHost}
	if !c.gateway.IsValid() {
		tables = append(tables, unix.RT_TABLE_MAIN) // a reply needs some route before it is marked
	}
	for _, table := range tables {
		route := &netlink.Route{LinkIndex: index, Gw: gateway, Table: table, Flags: int(netlink.FLAG_ONLINK)}
		if err := h.RouteAdd(route); err != nil {
			return err
		}
	}
	rule := netlink.NewRule()
	rule.Family = family
	rule.Mark = viaHost
	rule.Table = viaHost
	if err := h.RuleAdd(rule); err != nil {
		return err
	}
	return markConnectionsFrom(c.hostMAC(), namespace)
}

func (c *cable) hostMAC() net.HardwareAddr { return c.bridge.Attrs().HardwareAddr }

// markConnectionsFrom marks the outgoing packets of connections on which a frame has arrived from a MAC address.
func markConnectionsFrom(mac net.HardwareAddr, namespace int) error {
	const register, sourceOffset = 1, 6
	conn, err := nftables.New(nftables.WithNetNSFd(namespace))
	if err != nil {
		return err
	}
	table := conn.AddTable(&nftables.Table{Name: "quorate-return", Family: nftables.TableFamilyINet})
	add := func(name string, kind nftables.ChainType, hook *nftables.ChainHook, exprs ...expr.Any) {
		chain := conn.AddChain(&nftables.Chain{
			Name: name, Table: table, Type: kind, Hooknum: hook, Priority: nftables.ChainPriorityMangle,
		})
		conn.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: exprs})
	}
	add("in", nftables.ChainTypeFilter, nftables.ChainHookPrerouting,
		&expr.Payload{DestRegister: register, Base: expr.PayloadBaseLLHeader, Offset: sourceOffset, Len: uint32(len(mac))},
		&expr.Cmp{Op: expr.CmpOpEq, Register: register, Data: mac},
		&expr.Immediate{Register: register, Data: binaryutil.NativeEndian.PutUint32(viaHost)},
		&expr.Ct{Key: expr.CtKeyMARK, Register: register, SourceRegister: true})
	add("out", nftables.ChainTypeRoute, nftables.ChainHookOutput,
		&expr.Ct{Key: expr.CtKeyMARK, Register: register},
		&expr.Meta{Key: expr.MetaKeyMARK, Register: register, SourceRegister: true})
	return conn.Flush()
}

// checkReturnPath reports a bridge that has changed its MAC address, which cuts the container off from its clients.
func checkReturnPath(r record) error {
	link, err := netlink.LinkByName(r.Link)
	if err == nil {
		link, err = netlink.LinkByIndex(link.Attrs().MasterIndex)
	}
	if err != nil {
		return fmt.Errorf("checking the container's bridge: %w", err)
	}
	if bridge := link.Attrs(); bridge.HardwareAddr.String() != r.HostMAC {
		return fmt.Errorf("bridge %s has changed its MAC address from %s to %s, so the container's replies are lost: "+
			"give the bridge a fixed MAC address", bridge.Name, r.HostMAC, bridge.HardwareAddr)
	}
	return nil
}
