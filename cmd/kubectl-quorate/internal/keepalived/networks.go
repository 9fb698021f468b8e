package keepalived

import (
	"net/netip"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/importer/naming"
	"github.com/quorate/quorate/internal/importer/report"
)

// Limits of the API.
const (
	maxNetworks = 16
	maxRanges   = 8
)

// link is an interface of a host. The same name may mean another network on another host.
type link struct {
	host   *host
	device string
}

// network is one of the Cluster's networks.
type network struct {
	name   string
	ranges []netip.Prefix
	// links are the interfaces that are known to be on the network.
	links          map[link]bool
	hosts, clients bool
}

func (im *importer) networkOf(a netip.Addr) *network {
	return im.findNetwork(func(p netip.Prefix) bool { return p.Contains(a) })
}

func (im *importer) findNetwork(match func(netip.Prefix) bool) *network {
	for _, n := range im.networks {
		if slices.ContainsFunc(n.ranges, match) {
			return n
		}
	}
	return nil
}

// place makes sure that a network contains an address, unless the limits forbid it. Ranges on one interface share a network,
// because the agent finds the interface for a virtual IP by the host's address in any range of the network.
func (im *importer) place(p netip.Prefix, on link) {
	n := im.networkOf(p.Addr())
	if n == nil {
		if n = im.findNetwork(p.Overlaps); n != nil {
			p = netip.PrefixFrom(p.Addr(), p.Addr().BitLen())
		} else if n = im.networkFor(on); n == nil {
			return
		}
		if len(n.ranges) == maxRanges {
			return
		}
		n.ranges = append(n.ranges, p.Masked())
	}
	if on.device != "" {
		n.links[on] = true
	}
}

// networkFor returns the network of an interface, or a new one, or nil.
func (im *importer) networkFor(on link) *network {
	if i := slices.IndexFunc(im.networks, func(n *network) bool { return n.links[on] }); i >= 0 {
		return im.networks[i]
	}
	if len(im.networks) == maxNetworks {
		return nil
	}
	n := &network{name: "net" + strconv.Itoa(len(im.networks)), links: map[link]bool{}}
	im.networks = append(im.networks, n)
	return n
}

// guess places an address whose prefix length is unknown, in the usual range for its family.
func (im *importer) guess(a netip.Addr, on link) {
	p := netip.PrefixFrom(a, 24)
	if a.Is6() {
		p = netip.PrefixFrom(a, 64)
	}
	if im.networkOf(a) == nil {
		im.add(report.Todo, nil, "check the Cluster's networks, or import again with --address", "the range %s is a guess", p.Masked())
	}
	im.place(p, on)
}

// placeVirtualIPs places the addresses that satisfy a condition.
func (im *importer) placeVirtualIPs(when func(address) bool, place func(address)) {
	for _, h := range im.hosts {
		for _, in := range h.instances {
			for _, a := range in.addresses {
				if when(a) {
					place(a)
				}
			}
		}
	}
}

// interfaceOf returns the interface that a virtual IP must name, because a host has no address on its network.
func (im *importer) interfaceOf(r *router, a address) string {
	onNetwork := func(own netip.Addr) bool { return im.networkOf(own) == im.networkOf(a.prefix.Addr()) }
	lacksAddress := func(in *instance) bool { return !slices.ContainsFunc(in.host.own, onNetwork) }
	if !slices.ContainsFunc(r.instances, lacksAddress) {
		return ""
	}
	differs := func(other address) bool { return other.prefix == a.prefix && other.device != a.device }
	disagrees := func(in *instance) bool { return slices.ContainsFunc(in.addresses, differs) }
	if !naming.IsInterface(a.device) || slices.ContainsFunc(r.instances, disagrees) {
		im.add(report.Todo, a.at, "give each host an address on its network, or set ipAddress.interface",
			"the address has no interface with the same name on all hosts")
		return ""
	}
	return a.device
}
