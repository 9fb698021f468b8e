package ipaddress

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/addressguard"
	"github.com/quorate/quorate/pkg/resourcetype"
)

var _ resourcetype.StrayFinder = (*Type)(nil)

// stray is the resource's address where no resource has put it.
type stray struct {
	link    netlink.Link
	address netlink.Addr
}

// FindStray implements resourcetype.StrayFinder.
func (t *Type) FindStray(_ context.Context, inst *resourcetype.Instance) (string, error) {
	found, err := t.findStray(inst)
	if found == nil {
		return "", err
	}
	return fmt.Sprintf("address %s on interface %s", found.address.IP, found.link.Attrs().Name), nil
}

// StopStray implements resourcetype.StrayFinder.
func (t *Type) StopStray(_ context.Context, inst *resourcetype.Instance) error {
	found, err := t.findStray(inst)
	if found == nil {
		return err
	}
	defer t.recent.forget()
	return removeFrom(found.link, found.address)
}

func (t *Type) findStray(inst *resourcetype.Instance) (*stray, error) {
	network, want, err := params(inst.Spec)
	if err != nil {
		return nil, err
	}
	// A resource guards its address from before it adds it until it has removed it. So an address that is unguarded before and
	// after the listing belongs to none.
	ip := want.Addr()
	seen, err := t.recent.within(recentFor)
	if err != nil || len(seen.on[ip]) == 0 || t.guarded(ip) {
		return nil, err
	}
	prefixes, err := prefixesOf(network, inst.Networks[network].CIDRs, want)
	if err != nil {
		return nil, err
	}
	all, err := addresses(netlink.FAMILY_ALL)
	if err != nil || t.guarded(ip) {
		return nil, err
	}
	for _, a := range all {
		if own, ok := prefixOf(&a); !ok || own.Addr() != ip || !t.isAdditional(&a, all, prefixes) {
			continue
		}
		link, err := kernel().LinkByIndex(a.LinkIndex)
		if err != nil {
			return nil, fmt.Errorf("inspecting interface %d: %w", a.LinkIndex, err)
		}
		if link.Attrs().Flags&net.FlagLoopback == 0 {
			return &stray{link: link, address: a}, nil
		}
	}
	return nil, nil
}

func (t *Type) guarded(ip netip.Addr) bool { return t.guard.State(ip) != addressguard.Unmanaged }

// isAdditional reports whether an address was added to an interface that is on the network without it. Any other may be the host's
// own: the only one there, one from DHCP or a router advertisement, or a primary address, whose removal takes others with it.
func (t *Type) isAdditional(a *netlink.Addr, all []netlink.Addr, network []netip.Prefix) bool {
	if a.Flags&unix.IFA_F_PERMANENT == 0 {
		return false
	}
	candidate, _ := prefixOf(a)
	primary := candidate.Addr().Is4() && a.Flags&unix.IFA_F_SECONDARY == 0
	hostHasOwn := false
	for _, other := range all {
		own, ok := prefixOf(&other)
		if !ok || other.LinkIndex != a.LinkIndex || own.Addr() == candidate.Addr() {
			continue
		}
		if primary && own.Masked() == candidate.Masked() {
			return false
		}
		onNetwork := slices.ContainsFunc(network, func(p netip.Prefix) bool { return p.Contains(own.Addr()) })
		// An address in another prefix, such as one of the other family, does not replace a first one in this prefix.
		replaces := candidate.IsSingleIP() && own.Addr().Is4() == candidate.Addr().Is4() || own.Masked().Contains(candidate.Addr())
		staticHostRoute := own.IsSingleIP() && other.Flags&unix.IFA_F_PERMANENT != 0 // such as another stray
		hostHasOwn = hostHasOwn || onNetwork && replaces && !staticHostRoute && !t.guarded(own.Addr())
	}
	return hostHasOwn
}
