package ipaddress

import (
	"context"
	"encoding/json"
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

// FindStray implements resourcetype.StrayFinder.
func (t *Type) FindStray(ctx context.Context, inst *resourcetype.Instance) (string, error) {
	return t.strays().FindStray(ctx, inst)
}

// StopStray implements resourcetype.StrayFinder.
func (t *Type) StopStray(ctx context.Context, inst *resourcetype.Instance) error {
	return t.strays().StopStray(ctx, inst)
}

func (t *Type) strays() *strayFinder {
	return &strayFinder{guard: t.guard, recent: &t.recent, params: params}
}

// NewStrayFinder serves another type whose resources have an address under the guard. params reads it from a spec.
func NewStrayFinder(
	guard addressguard.Guard, params func(spec json.RawMessage) (network string, address netip.Prefix, err error),
) resourcetype.StrayFinder {
	return &strayFinder{guard: guard, recent: &recent{}, params: params}
}

type strayFinder struct {
	guard  addressguard.Guard
	recent *recent
	params func(json.RawMessage) (string, netip.Prefix, error)
}

// stray is the resource's address where no resource has put it.
type stray struct {
	link    netlink.Link
	address netlink.Addr
}

func (f *strayFinder) FindStray(_ context.Context, inst *resourcetype.Instance) (string, error) {
	found, err := f.findStray(inst)
	if found == nil {
		return "", err
	}
	return fmt.Sprintf("address %s on interface %s", found.address.IP, found.link.Attrs().Name), nil
}

func (f *strayFinder) StopStray(_ context.Context, inst *resourcetype.Instance) error {
	found, err := f.findStray(inst)
	if found == nil {
		return err
	}
	defer f.recent.forget()
	return removeFrom(found.link, found.address)
}

func (f *strayFinder) findStray(inst *resourcetype.Instance) (*stray, error) {
	network, want, err := f.params(inst.Spec)
	if err != nil {
		return nil, err
	}
	// A resource guards its address from before it adds it until it has removed it. So an address that is unguarded before and
	// after the listing belongs to none.
	ip := want.Addr()
	seen, err := f.recent.within(recentFor)
	if err != nil || len(seen.on[ip]) == 0 || f.guarded(ip) {
		return nil, err
	}
	prefixes, err := prefixesOf(network, inst.Networks[network].CIDRs, want)
	if err != nil {
		return nil, err
	}
	all, err := addresses(netlink.FAMILY_ALL)
	if err != nil || f.guarded(ip) {
		return nil, err
	}
	for _, a := range all {
		if own, ok := prefixOf(&a); !ok || own.Addr() != ip || !f.isAdditional(&a, all, prefixes) {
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

func (f *strayFinder) guarded(ip netip.Addr) bool { return f.guard.State(ip) != addressguard.Unmanaged }

// isAdditional reports whether an address was added to an interface that is on the network without it. Any other may be the host's
// own: the only one there, one from DHCP or a router advertisement, or a primary address, whose removal takes others with it.
func (f *strayFinder) isAdditional(a *netlink.Addr, all []netlink.Addr, network []netip.Prefix) bool {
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
		hostHasOwn = hostHasOwn || onNetwork && replaces && !staticHostRoute && !f.guarded(own.Addr())
	}
	return hostHasOwn
}
