package container

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/privatenet"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/ipaddress"
)

// inside is the name of the interface of a container with a network of its own.
const inside = "eth0"

// cable is how a container with a network of its own is connected.
type cable struct {
	// bridge of a Private container is there only when it is connected.
	bridge netlink.Link
	// host is this host's address in the network of a Private container; invalid for a Bridged one.
	host    netip.Prefix
	address netip.Prefix
	gateway netip.Addr // invalid when the network has none
	// link is the name of the host's end.
	link string
	mac  net.HardwareAddr
	// member is set for a Bridged container that runs on several nodes at once, and so may serve a balancer.
	member bool
}

// linkName and hardwareAddress are made from the resource's UID: the address is the same on every node, so that a group that moves
// surprises no switch and no neighbour (a locally administered unicast address, RFC 7042 2.1).
func linkName(uid string) string {
	sum := sha256.Sum256([]byte("link " + uid))
	return "qc" + hex.EncodeToString(sum[:6])
}

func hardwareAddress(uid string) net.HardwareAddr {
	sum := sha256.Sum256([]byte("mac " + uid))
	return net.HardwareAddr{0x02, sum[0], sum[1], sum[2], sum[3], sum[4]}
}

// planCable finds the bridge, and whether another machine has the address.
func planCable(ctx context.Context, uid string, p *v1alpha1.Container) (*cable, error) {
	c := &cable{link: linkName(uid), mac: hardwareAddress(uid)}
	if p.Network == v1alpha1.ContainerNetworkPrivate {
		return c, c.planPrivate(p)
	}
	var err error
	if c.address, err = netip.ParsePrefix(p.Address); err != nil {
		return nil, fmt.Errorf("container.address: %w", err)
	}
	if c.member = len(p.NodeAddresses) > 0; c.member {
		c.mac = hardwareAddress(uid + " " + c.address.Addr().String())
	}
	if c.bridge, err = findBridge(p.Bridge, c.address); err != nil {
		return nil, resourcetype.Unmet(model.PreconditionNetwork, err)
	}
	if err := c.free(ctx); err != nil {
		return nil, err
	}
	c.gateway, err = gatewayOf(c.bridge, c.address)
	return c, err
}

// free asks on the bridge whether somebody else has the address.
func (c *cable) free(ctx context.Context) error {
	a := c.bridge.Attrs()
	ifi := &net.Interface{Index: a.Index, MTU: a.MTU, Name: a.Name, HardwareAddr: a.HardwareAddr, Flags: a.Flags}
	if err := ipaddress.InUse(ctx, ifi, c.address.Addr()); err != nil {
		return resourcetype.Unmet(model.PreconditionAddressInUse, fmt.Errorf("the container's address is in use: %w", err))
	}
	return nil
}

func findBridge(name string, want netip.Prefix) (netlink.Link, error) {
	if name != "" {
		link, err := netlink.LinkByName(name)
		if err != nil {
			return nil, fmt.Errorf("container.bridge: looking for %s: %w", name, err)
		}
		if link.Type() != "bridge" {
			return nil, fmt.Errorf("container.bridge: %s is a %s, not a bridge", name, link.Type())
		}
		return link, up(link)
	}
	addrs, err := netlink.AddrList(nil, netlink.FAMILY_ALL)
	if err != nil {
		return nil, fmt.Errorf("listing the addresses of this host: %w", err)
	}
	for _, a := range addrs {
		ip, ok := netip.AddrFromSlice(a.IP)
		if !ok || a.Mask == nil {
			continue
		}
		if ip.Unmap() == want.Addr() {
			return nil, fmt.Errorf("address %s belongs to this host: a Bridged container needs an unused address", ip)
		}
		bits, _ := a.Mask.Size()
		if !netip.PrefixFrom(ip.Unmap(), bits).Masked().Contains(want.Addr()) {
			continue
		}
		if link, err := netlink.LinkByIndex(a.LinkIndex); err == nil && link.Type() == "bridge" && !privatenet.IsBridge(link.Attrs().Name) {
			return link, up(link)
		}
	}
	return nil, fmt.Errorf("no bridge of this host has an address in the network of %s: create one with the interface of that network as its port "+
		"(ip link add br0 type bridge; ip link set IFACE master br0, and the host's address on br0), or name one in container.bridge", want)
}

func up(link netlink.Link) error {
	if link.Attrs().Flags&net.FlagUp == 0 {
		return fmt.Errorf("bridge %s is down", link.Attrs().Name)
	}
	return nil
}

// gatewayOf is the host's own way out of the network, if it has one there.
func gatewayOf(bridge netlink.Link, want netip.Prefix) (netip.Addr, error) {
	family := netlink.FAMILY_V6
	if want.Addr().Is4() {
		family = netlink.FAMILY_V4
	}
	routes, err := netlink.RouteList(bridge, family)
	if err != nil {
		return netip.Addr{}, fmt.Errorf("listing the routes of this host: %w", err)
	}
	for _, r := range routes {
		gateway, ok := netip.AddrFromSlice(r.Gw)
		if whole := r.Dst == nil || r.Dst.IP.IsUnspecified(); ok && whole && want.Masked().Contains(gateway.Unmap()) {
			return gateway.Unmap(), nil
		}
	}
	return netip.Addr{}, nil
}

// connect gives the process's network namespace, which must be its own, an interface on the bridge, with the address.
func (c *cable) connect(ctx context.Context, runDir string, pid int) (err error) {
	if c.host.IsValid() {
		err = c.join(ctx, runDir, pid)
	} else {
		_, err = c.plug(pid)
	}
	if err != nil {
		return err
	}
	ns, err := netns.GetFromPid(pid)
	if err != nil {
		return fmt.Errorf("finding the container's network: %w", err)
	}
	defer func() { _ = ns.Close() }()
	handle, err := netlink.NewHandleAt(ns, unix.NETLINK_ROUTE)
	if err != nil {
		return fmt.Errorf("entering the container's network: %w", err)
	}
	defer handle.Close()
	if err := c.configure(handle); err != nil || !c.member {
		return err
	}
	link, err := handle.LinkByName(inside)
	if err == nil {
		err = c.returnThroughHost(handle, link, int(ns))
	}
	if err != nil {
		return fmt.Errorf("routing the container's replies through the host: %w", err)
	}
	return nil
}

// plug lays the cable from the bridge into the process's network namespace, and returns the host's end. Both ends go when the namespace does.
func (c *cable) plug(pid int) (netlink.Link, error) {
	if err := unplug(c.link); err != nil {
		return nil, err
	}
	attrs := netlink.NewLinkAttrs()
	attrs.Name, attrs.MTU, attrs.MasterIndex = c.link, c.bridge.Attrs().MTU, c.bridge.Attrs().Index
	if c.member {
		// A bridge without a fixed MAC address takes the lowest of its ports, which must not be this one.
		attrs.HardwareAddr = append(net.HardwareAddr{0xfe}, c.mac[1:]...)
	}
	veth := &netlink.Veth{LinkAttrs: attrs, PeerName: inside, PeerHardwareAddr: c.mac, PeerNamespace: netlink.NsPid(pid), PeerMTU: uint32(attrs.MTU)}
	if err := netlink.LinkAdd(veth); err != nil {
		return nil, fmt.Errorf("connecting the container to %s: %w", c.bridge.Attrs().Name, err)
	}
	if err := netlink.LinkSetUp(veth); err != nil {
		return nil, fmt.Errorf("connecting the container to %s: %w", c.bridge.Attrs().Name, err)
	}
	return veth, nil
}

// configure gives the container's interface its address.
func (c *cable) configure(h *netlink.Handle) error {
	lo, err := h.LinkByName("lo")
	if err == nil {
		err = h.LinkSetUp(lo)
	}
	if err != nil {
		return fmt.Errorf("configuring the container's loopback interface: %w", err)
	}
	link, err := h.LinkByName(inside)
	if err != nil {
		return fmt.Errorf("configuring the container's interface: %w", err)
	}
	ip := c.address.Addr()
	address := &netlink.Addr{IPNet: &net.IPNet{IP: ip.AsSlice(), Mask: net.CIDRMask(c.address.Bits(), ip.BitLen())}}
	if ip.Is6() {
		address.Flags = unix.IFA_F_NODAD // the check is done
	}
	if err := h.AddrAdd(link, address); err != nil {
		return fmt.Errorf("adding %s to the container: %w", c.address, err)
	}
	if err := h.LinkSetUp(link); err != nil {
		return fmt.Errorf("configuring the container's interface: %w", err)
	}
	if !c.gateway.IsValid() {
		return nil
	}
	if err := h.RouteAdd(&netlink.Route{LinkIndex: link.Attrs().Index, Gw: c.gateway.AsSlice()}); err != nil {
		return fmt.Errorf("adding the container's route via %s: %w", c.gateway, err)
	}
	return nil
}

// unplug removes the host's end, and with it the other. One that is not there is no error.
func unplug(name string) error {
	if name == "" {
		return nil
	}
	link, err := netlink.LinkByName(name)
	var gone netlink.LinkNotFoundError
	if errors.As(err, &gone) {
		return nil
	}
	if err == nil {
		err = netlink.LinkDel(link)
	}
	if err != nil && !errors.Is(err, unix.ENODEV) {
		return fmt.Errorf("removing the container's interface %s: %w", name, err)
	}
	return nil
}

// plugged says that the host's end is there and its bridge still has it.
func plugged(name string) error {
	link, err := netlink.LinkByName(name)
	if err != nil {
		return fmt.Errorf("checking the container's interface %s: %w", name, err)
	}
	if link.Attrs().MasterIndex == 0 {
		return fmt.Errorf("the container's interface %s is no longer attached to a bridge", name)
	}
	return nil
}

// announcer opens a socket inside the container's network.
func (c *cable) announcer(pid int) (a *ipaddress.Announcer, err error) {
	err = proc.InNamespaceOf(pid, "net", func() error {
		ifi, err := net.InterfaceByName(inside)
		if err != nil {
			return fmt.Errorf("checking the container's interface: %w", err)
		}
		a, err = ipaddress.NewAnnouncer(ifi, c.address.Addr())
		return err
	})
	return a, err
}

// dialer dials inside the network of a process.
func dialer(pid int) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (conn net.Conn, err error) {
		// Only an address is sure to be dialled by this very thread.
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		if _, err := netip.ParseAddr(host); err != nil {
			return nil, fmt.Errorf("the health check of a container with its own address must use an IP address, not the host name %q: %w", host, err)
		}
		err = proc.InNamespaceOf(pid, "net", func() error {
			conn, err = (&net.Dialer{}).DialContext(ctx, network, address)
			return err
		})
		return conn, err
	}
}
