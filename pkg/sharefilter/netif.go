package sharefilter

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/balance"
)

// forever is an infinite lifetime of an address.
const forever = 0xffffffff

// port is the interface of a balancer.
type port struct {
	cfg  *Config
	link netlink.Link
}

func openPort(cfg *Config) (*port, error) {
	link, err := netlink.LinkByName(cfg.Link)
	if err != nil {
		return nil, fmt.Errorf("looking for interface %s of the balanced address %s: %w", cfg.Link, cfg.Address.Addr(), err)
	}
	return &port{cfg: cfg, link: link}, nil
}

func (p *port) isBridge() bool { return p.link.Type() == "bridge" }

// entry has the interface take frames to the shared hardware address. A group's it takes by itself, and a bridge gets them by its rules.
func (p *port) entry() *netlink.Neigh {
	if p.cfg.Mode == IGMP || p.isBridge() {
		return nil
	}
	return &netlink.Neigh{
		LinkIndex: p.link.Attrs().Index, Family: unix.AF_BRIDGE, Flags: netlink.NTF_SELF, State: netlink.NUD_PERMANENT, HardwareAddr: p.cfg.MAC(),
	}
}

// addresses are what is put on the interface. The kernel must choose none of them for what the host itself sends: the answers would go to all
// members.
func (p *port) addresses() []*netlink.Addr {
	host := func(ip netip.Addr, flags int) *netlink.Addr {
		a := &netlink.Addr{IPNet: &net.IPNet{IP: ip.AsSlice(), Mask: net.CIDRMask(ip.BitLen(), ip.BitLen())}, Flags: flags}
		if ip.Is4() && p.cfg.ListedLast && !ip.IsMulticast() {
			a.ValidLft = forever // and so deprecated, which tells it from the host's own
			return a
		}
		if ip.Is4() {
			a.Scope = unix.RT_SCOPE_HOST
			return a
		}
		// All members have it, so it is a duplicate by intent; and it counts as deprecated.
		a.Flags |= unix.IFA_F_NODAD
		a.ValidLft = forever
		return a
	}
	all := []*netlink.Addr{host(p.cfg.Address.Addr(), 0)}
	if group := p.cfg.Group(); group.IsValid() {
		all = append(all, host(group, unix.IFA_F_MCAUTOJOIN))
	}
	return all
}

// route leads to the address's network when the interface has no other address there. Each balancer has one of its own, by its metric.
func (p *port) route() *netlink.Route {
	prefix := p.cfg.Address.Masked()
	return &netlink.Route{
		LinkIndex: p.link.Attrs().Index, Scope: netlink.SCOPE_LINK, Priority: int(balance.Seed(p.cfg.ID)&0x7fffffff | 0x40000000),
		Dst: &net.IPNet{IP: prefix.Addr().AsSlice(), Mask: net.CIDRMask(prefix.Bits(), prefix.Addr().BitLen())},
	}
}

// put lets the interface have all that is the balancer's; covered is what look has found.
func (p *port) put(covered bool) error {
	if e := p.entry(); e != nil {
		if err := netlink.NeighSet(e); err != nil {
			return fmt.Errorf("configuring %s to accept frames for the shared hardware address %s (mode %s): %w", p.cfg.Link, e.HardwareAddr, p.cfg.Mode, err)
		}
	}
	for _, a := range p.addresses() {
		if err := netlink.AddrReplace(p.link, a); err != nil {
			return fmt.Errorf("adding %s to %s: %w", a.IP, p.cfg.Link, err)
		}
	}
	if err := p.served(); err != nil {
		return err
	}
	if !covered {
		if err := netlink.RouteReplace(p.route()); err != nil {
			return fmt.Errorf("adding the route to the network %s of the balanced address: %w", p.cfg.Address.Masked(), err)
		}
	}
	return nil
}

// served waits for the kernel, which begins to serve an IPv6 address a moment after it was added.
func (p *port) served() error {
	for range 1000 {
		routes, err := netlink.RouteGet(p.cfg.Address.Addr().AsSlice())
		if err == nil && len(routes) > 0 && routes[0].Type == unix.RTN_LOCAL {
			return nil
		}
		time.Sleep(time.Millisecond)
	}
	return fmt.Errorf("the kernel has not activated %s on %s: is the interface up?", p.cfg.Address.Addr(), p.cfg.Link)
}

// look finds out whether the interface can have the address, and whether it has another one in the same network.
func (p *port) look() (covered bool, err error) {
	if len(p.link.Attrs().HardwareAddr) != 6 {
		return false, fmt.Errorf("interface %s has no Ethernet address: a balanced address needs a network that delivers each frame to all members", p.cfg.Link)
	}
	if len(p.cfg.Containers) > 0 {
		if err := p.forwards(); err != nil {
			return false, err
		}
	}
	present, err := netlink.AddrList(nil, netlink.FAMILY_ALL)
	if err != nil {
		return false, fmt.Errorf("listing the addresses of this host: %w", err)
	}
	ip := p.cfg.Address.Addr()
	for _, a := range present {
		own, _ := netip.AddrFromSlice(a.IP)
		bits, _ := a.Mask.Size()
		own = own.Unmap()
		if own == ip && !p.isOurs(&a) {
			return false, fmt.Errorf("address %s is already on this host, but this load balancer did not add it: remove it from the host", ip)
		}
		prefix := netip.PrefixFrom(own, bits)
		covered = covered || a.LinkIndex == p.link.Attrs().Index && !prefix.IsSingleIP() && prefix.Contains(ip)
	}
	return covered, nil
}

// isOurs recognises an address by the way in which addresses puts it on the interface.
func (p *port) isOurs(a *netlink.Addr) bool {
	return a.LinkIndex == p.link.Attrs().Index && slices.ContainsFunc(p.addresses(), func(own *netlink.Addr) bool {
		marked := a.Scope == own.Scope && (own.ValidLft == 0 || a.Flags&unix.IFA_F_DEPRECATED != 0)
		return own.IPNet.String() == a.IPNet.String() && (a.IP.To4() == nil || marked)
	})
}

// present are the balancer's addresses that are on the interface.
func (p *port) present() ([]netlink.Addr, error) {
	all, err := netlink.AddrList(p.link, netlink.FAMILY_ALL)
	if err != nil {
		return nil, fmt.Errorf("listing the addresses of %s: %w", p.cfg.Link, err)
	}
	return slices.DeleteFunc(all, func(a netlink.Addr) bool { return !p.isOurs(&a) }), nil
}

// remove takes all of it from the interface.
func (p *port) remove(present []netlink.Addr) error {
	var errs []error
	failed := func(what string, err error) {
		if err != nil && !errors.Is(err, unix.ENOENT) && !errors.Is(err, unix.ESRCH) && !errors.Is(err, unix.EADDRNOTAVAIL) {
			errs = append(errs, fmt.Errorf("removing %s from %s: %w", what, p.cfg.Link, err))
		}
	}
	for _, a := range present {
		a.Label, a.Broadcast = "", nil
		failed(a.IP.String(), netlink.AddrDel(p.link, &a))
	}
	failed("the route to "+p.cfg.Address.Masked().String(), netlink.RouteDel(p.route()))
	if e := p.entry(); e != nil {
		failed("the shared hardware address "+e.HardwareAddr.String(), netlink.NeighDel(e))
	}
	return errors.Join(errs...)
}

func (p *port) carrier() error {
	attrs := p.link.Attrs()
	switch {
	case attrs.Flags&net.FlagUp == 0:
		return fmt.Errorf("interface %s is down", attrs.Name)
	case attrs.RawFlags&unix.IFF_RUNNING == 0:
		return fmt.Errorf("interface %s has no carrier", attrs.Name)
	}
	return nil
}

// check tells what of it is missing, or keeps packets away.
func (p *port) check() error {
	if err := p.carrier(); err != nil {
		return err
	}
	attrs := p.link.Attrs()
	present, err := p.present()
	if err != nil {
		return err
	}
	for _, want := range p.addresses() {
		if !slices.ContainsFunc(present, func(a netlink.Addr) bool { return a.IP.Equal(want.IP) }) {
			return fmt.Errorf("address %s is no longer on %s", want.IP, attrs.Name)
		}
	}
	want := p.entry()
	if want == nil {
		return nil
	}
	entries, err := netlink.NeighList(attrs.Index, unix.AF_BRIDGE)
	if err != nil {
		return fmt.Errorf("listing the hardware addresses of %s: %w", attrs.Name, err)
	}
	if !slices.ContainsFunc(entries, func(n netlink.Neigh) bool { return n.HardwareAddr.String() == want.HardwareAddr.String() }) {
		return fmt.Errorf("interface %s no longer accepts frames for the shared hardware address %s", attrs.Name, want.HardwareAddr)
	}
	return nil
}

// forwards reports whether the host hands on packets that come by the interface, as containers need it.
func (p *port) forwards() error {
	family, dir, hint := "ipv4", p.cfg.Link, ""
	if p.cfg.Address.Addr().Is6() {
		// There the kernel goes by the whole host; and what forwards ignores routers' advertisements unless told otherwise.
		family, dir, hint = "ipv6", "all", " (a host that learns its routes from router advertisements needs accept_ra=2, too)"
	}
	on, err := os.ReadFile(filepath.Join("/proc/sys/net", family, "conf", dir, "forwarding"))
	if err != nil {
		return fmt.Errorf("checking whether %s forwards packets to containers: %w", p.cfg.Link, err)
	}
	if on[0] == '0' {
		return fmt.Errorf("this host does not forward packets to containers: set net.%s.conf.%s.forwarding=1%s", family, dir, hint)
	}
	return nil
}
