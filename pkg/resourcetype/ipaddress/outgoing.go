package ipaddress

import (
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// outgoingRules returns the rules of sourceRoutes.outgoingTo. The first applies the host's more specific routes, and the
// second the address's table. The host's own routes stay as they are, so DHCP and network managers do not interfere.
//
// Both match only sockets that have no address yet and do not belong to root. The agent must reach its peers and the
// witness while the guard blocks the address, and the kernel's storage connections must survive a move.
func outgoingRules(r *record) []*netlink.Rule {
	if !r.OutgoingTo.IsValid() {
		return nil
	}
	to := r.OutgoingTo.Masked()
	specific := ruleOf(netip.IPv4Unspecified(), unix.RT_TABLE_MAIN)
	specific.Priority += 1 + 2*(to.Addr().BitLen()-to.Bits()) // the longest prefix wins
	specific.Dst = ipNet(to)
	specific.Protocol = unix.RTPROT_KERNEL
	// The upper bound is beyond the user ids in use. It makes the rule unique, so that each address removes its own.
	specific.UIDRange = netlink.NewRuleUIDRange(1, math.MaxUint32-1-uint32(r.Table-firstTable))
	own := *specific
	own.Priority++
	own.Table = r.Table
	specific.SuppressPrefixlen = to.Bits()
	return []*netlink.Rule{specific, &own}
}

// routeOutgoing needs the address on the host, because the kernel accepts only a local address as a route's source.
func routeOutgoing(r *record) error {
	if !r.OutgoingTo.IsValid() {
		return nil
	}
	ip := r.Address.Addr()
	routes, err := sourceRoutes(r)
	if err != nil {
		return fmt.Errorf("listing the source routes of %s: %w", ip, err)
	}
	for _, route := range routes {
		route.Src = ip.AsSlice()
		if err := netlink.RouteReplace(&route); err != nil {
			return fmt.Errorf("making %s the source of the route %s: %w", ip, route.Dst, err)
		}
	}
	for _, rule := range outgoingRules(r) {
		if err := netlink.RuleAdd(rule); err != nil && !errors.Is(err, unix.EEXIST) {
			return fmt.Errorf("adding a routing rule for outgoing traffic from %s: %w", ip, err)
		}
	}
	return nil
}

func unrouteOutgoing(r *record) error {
	for _, rule := range slices.Backward(outgoingRules(r)) {
		if err := netlink.RuleDel(rule); err != nil && !errors.Is(err, unix.ENOENT) {
			return fmt.Errorf("removing a routing rule for outgoing traffic from %s: %w", r.Address.Addr(), err)
		}
	}
	return nil
}

// outgoingRouted reports a missing rule.
func outgoingRouted(r *record) error {
	for _, want := range outgoingRules(r) {
		found, err := netlink.RuleListFiltered(netlink.FAMILY_V4, want, netlink.RT_FILTER_PRIORITY)
		if err != nil {
			return fmt.Errorf("listing the routing rules of this host: %w", err)
		}
		same := func(rule netlink.Rule) bool { return rule.UIDRange != nil && *rule.UIDRange == *want.UIDRange }
		if !slices.ContainsFunc(found, same) {
			return fmt.Errorf("routing rule %d for outgoing traffic from %s is missing", want.Priority, r.Address.Addr())
		}
	}
	return nil
}
