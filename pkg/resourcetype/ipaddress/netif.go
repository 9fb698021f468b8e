package ipaddress

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// forever is an infinite lifetime of an address.
const forever = 0xffffffff

// place is where an address goes.
type place struct {
	link netlink.Link
	// subnet is that of the host's own address on the interface, if it contains this address.
	subnet netip.Prefix
}

// choose finds the named interface. Without a name, it finds one with a host address in a prefix that holds the address,
// else one with any host address of the network.
func (l *look) choose(network, name string, cidrs []string, want netip.Prefix) (place, error) {
	prefixes, err := prefixesOf(network, cidrs, want)
	if err != nil {
		return place{}, err
	}
	if len(l.on[want.Addr()]) > 0 {
		return place{}, resourcetype.Unmet(model.PreconditionAddressInUse,
			fmt.Errorf("address %s is already on this host, but this resource did not add it: remove it from the host", want.Addr()))
	}
	if name != "" {
		link, err := kernel().LinkByName(name)
		if err != nil {
			return place{}, resourcetype.Unmet(model.PreconditionNetwork, errors.New(noInterface(name, err)))
		}
		return l.placeOn(link, want), nil
	}
	best, second, covered := 0, 0, false
	for _, own := range l.nets {
		switch onNetwork, holds := covers(prefixes, own.prefix.Addr(), want.Addr()); {
		case !onNetwork:
		case !holds:
			second = cmp.Or(second, own.link)
		case best == 0 || !covered && own.prefix.Masked().Contains(want.Addr()):
			best, covered = own.link, own.prefix.Masked().Contains(want.Addr())
		}
	}
	index := cmp.Or(best, second)
	if index == 0 {
		return place{}, &resourcetype.NetworkLostError{Network: network, Message: fmt.Sprintf(
			"no interface of this host is on network %s (%s): give one an address there, or set ipAddress.interface", network, strings.Join(cidrs, ", "))}
	}
	link, err := kernel().LinkByIndex(index)
	if err != nil {
		return place{}, fmt.Errorf("inspecting interface %d: %w", index, err)
	}
	return l.placeOn(link, want), nil
}

func noInterface(name string, err error) string {
	return fmt.Sprintf("interface %q: %v: create it on this host, or correct ipAddress.interface", name, err)
}

func (l *look) placeOn(link netlink.Link, want netip.Prefix) place {
	at := place{link: link}
	for _, own := range l.nets {
		contains := own.link == link.Attrs().Index && own.prefix.Contains(want.Addr())
		if contains && own.prefix.Addr() != want.Addr() && at.subnet != want.Masked() {
			at.subnet = own.prefix.Masked()
		}
	}
	return at
}

// choose is look.choose by what was seen a moment ago, unless that tells of something wrong or the address has come since.
func (r *recent) choose(network, name string, cidrs []string, want netip.Prefix) (place, error) {
	if l, err := r.within(placesFor); err == nil && !r.isNew(want.Addr()) {
		if at, err := l.choose(network, name, cidrs, want); err == nil {
			return at, nil
		}
	}
	r.forget()
	l, err := r.within(placesFor)
	if err != nil {
		return place{}, err
	}
	return l.choose(network, name, cidrs, want)
}

// prefixesOf reads the network's prefixes, one of which must hold the address. A network that is not known is taken to be the
// address's own.
func prefixesOf(network string, cidrs []string, want netip.Prefix) ([]netip.Prefix, error) {
	if len(cidrs) == 0 {
		return []netip.Prefix{want.Masked()}, nil
	}
	prefixes := make([]netip.Prefix, 0, len(cidrs))
	for _, c := range cidrs {
		p, err := netip.ParsePrefix(c)
		if err != nil {
			return nil, fmt.Errorf("network %s has an invalid prefix: %w", network, err)
		}
		prefixes = append(prefixes, p.Masked())
	}
	if !slices.ContainsFunc(prefixes, func(p netip.Prefix) bool { return p.Contains(want.Addr()) }) {
		return nil, fmt.Errorf("address %s is not on network %s, whose prefixes are %s", want, network, strings.Join(cidrs, ", "))
	}
	return prefixes, nil
}

// covers reports whether own is on the network, and whether in a prefix that holds the wanted address too.
func covers(prefixes []netip.Prefix, own, want netip.Addr) (onNetwork, holds bool) {
	for _, p := range prefixes {
		if p.Contains(own) {
			onNetwork, holds = true, holds || p.Contains(want)
		}
	}
	return onNetwork, holds
}

// kept is the socket for short questions to the kernel. To open one for each takes longer than the question.
var kept struct {
	sync.Mutex
	handle *netlink.Handle
}

// kernel answers for the network namespace of the first caller, the agent's own. Lists are asked for elsewhere: others would wait for them.
func kernel() *netlink.Handle {
	kept.Lock()
	defer kept.Unlock()
	if kept.handle == nil {
		h, err := netlink.NewHandle(unix.NETLINK_ROUTE)
		if err == nil {
			err = h.SetSocketTimeout(netlink.GetSocketTimeout())
		}
		if err != nil {
			return &netlink.Handle{} // it opens a socket for each question
		}
		kept.handle = h
	}
	return kept.handle
}

func prefixOf(a *netlink.Addr) (netip.Prefix, bool) {
	ip, ok := netip.AddrFromSlice(a.IP)
	if !ok || a.Mask == nil {
		return netip.Prefix{}, false
	}
	bits, _ := a.Mask.Size()
	return netip.PrefixFrom(ip.Unmap(), bits), true
}

// IsLocal reports whether the address is on any interface of this host. The kernel answers from its routes, however many addresses
// there are.
func IsLocal(ip netip.Addr) bool {
	routes, err := kernel().RouteGet(ip.AsSlice())
	return err == nil && slices.ContainsFunc(routes, func(r netlink.Route) bool { return r.Type == unix.RTN_LOCAL })
}

// addresses are all of this host. A list during which one was added or removed is asked for again: where many come at once, most are.
func addresses(family int) (all []netlink.Addr, err error) {
	for range 20 {
		if all, err = netlink.AddrList(nil, family); !errors.Is(err, netlink.ErrDumpInterrupted) {
			break
		}
	}
	if err != nil {
		return nil, fmt.Errorf("listing the addresses of this host: %w", err)
	}
	return all, nil
}

// find returns where the address is on this host.
func find(ip netip.Addr) ([]netlink.Addr, error) {
	family := netlink.FAMILY_V6
	if ip.Is4() {
		family = netlink.FAMILY_V4
	}
	all, err := addresses(family)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(all, func(a netlink.Addr) bool {
		own, ok := prefixOf(&a)
		return !ok || own.Addr() != ip
	}), nil
}

// add puts the address on the interface. Within a subnet of the host, it must not become the source of the host's own
// connections. So it is a secondary IPv4 address, or else it gets no route to its prefix.
func add(at place, want netip.Prefix) error {
	ip := want.Addr()
	a := &netlink.Addr{IPNet: ipNet(want)}
	secondary := ip.Is4() && at.subnet == want.Masked()
	if at.subnet.IsValid() && !secondary {
		a.Flags = unix.IFA_F_NOPREFIXROUTE
	}
	if ip.Is6() {
		// The kernel's own duplicate check takes a second or more; ours is done.
		a.Flags |= unix.IFA_F_NODAD
		a.ValidLft, a.PreferedLft = forever, forever
		if at.subnet.IsValid() {
			a.PreferedLft = 0
		}
	}
	if err := kernel().AddrReplace(at.link, a); err != nil {
		return fmt.Errorf("adding %s to %s: %w", want, at.link.Attrs().Name, err)
	}
	return nil
}

// remove takes the address from every interface of this host.
func remove(ip netip.Addr) error {
	// Its route would not do to tell whether it is there: that goes when the interface is down, and comes back with it.
	found, err := find(ip)
	if err != nil {
		return err
	}
	for _, a := range found {
		link, err := kernel().LinkByIndex(a.LinkIndex)
		if err != nil {
			var gone netlink.LinkNotFoundError
			if errors.As(err, &gone) {
				continue
			}
			return fmt.Errorf("inspecting interface %d: %w", a.LinkIndex, err)
		}
		if err := removeFrom(link, a); err != nil {
			return err
		}
	}
	return nil
}

func removeFrom(link netlink.Link, a netlink.Addr) error {
	if own, _ := prefixOf(&a); own.Addr().Is4() && !own.IsSingleIP() && a.Flags&unix.IFA_F_SECONDARY == 0 {
		if err := promoteSecondaries(link); err != nil {
			return err
		}
	}
	a.Label, a.Broadcast = "", nil
	if err := kernel().AddrDel(link, &a); err != nil && !errors.Is(err, unix.EADDRNOTAVAIL) {
		return fmt.Errorf("removing %s from %s: %w", a.IP, link.Attrs().Name, err)
	}
	return nil
}

// carrier tells whether the network's interface is up and has a wire to somebody; the error is a *resourcetype.NetworkLostError.
func carrier(network string, link netlink.Link) error {
	attrs := link.Attrs()
	switch {
	case attrs.Flags&net.FlagUp == 0:
		return &resourcetype.NetworkLostError{Network: network, Message: fmt.Sprintf("interface %s is down", attrs.Name)}
	case attrs.RawFlags&unix.IFF_RUNNING == 0, attrs.OperState == netlink.OperDown, attrs.OperState == netlink.OperLowerLayerDown:
		return &resourcetype.NetworkLostError{Network: network, Message: fmt.Sprintf("interface %s has no carrier", attrs.Name)}
	}
	return nil
}

// Interface names this host's interface on the network that the address is for. Without a carrier the error is a *resourcetype.NetworkLostError.
func Interface(network string, cidrs []string, want netip.Prefix) (string, error) {
	l, err := lookAround(nil)
	if err != nil {
		return "", err
	}
	at, err := l.choose(network, "", cidrs, want)
	if err != nil {
		return "", err
	}
	return at.link.Attrs().Name, carrier(network, at.link)
}

// Gateways are the routers that the host's main table names for routes over an interface, default routes and others.
func Gateways(index int) []netip.Addr {
	var all []netip.Addr
	routes, err := netlink.RouteList(nil, netlink.FAMILY_ALL)
	if err != nil {
		return nil // what is not known is not asked for
	}
	for _, r := range routes {
		if ip, ok := netip.AddrFromSlice(r.Gw); ok && r.LinkIndex == index && !slices.Contains(all, ip.Unmap()) {
			all = append(all, ip.Unmap())
		}
	}
	return all
}
