package keepalived

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/keepalived/conf"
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

// interfaceOf returns the interface that the hosts state for a virtual IP. If they share none, it reports the loss.
func (im *importer) interfaceOf(r *router, a address) string {
	differs := func(other address) bool { return other.prefix == a.prefix && other.device != a.device }
	disagrees := func(in *instance) bool { return slices.ContainsFunc(in.addresses, differs) }
	temporary := func(prefix string) bool { return strings.HasPrefix(a.device, prefix) }

	switch {
	case !naming.IsInterface(a.device) || slices.ContainsFunc(r.instances, disagrees):
		im.reportLostInterface(r, a, "the hosts name no common interface")
	case slices.ContainsFunc(a.host.virtualDevices, temporary):
		im.reportLostInterface(r, a, "keepalived removes its virtual interface when it stops")
	default:
		return a.device
	}
	return ""
}

// reportLostInterface reports, for each host, that the agent will choose the interface of a virtual IP.
func (im *importer) reportLostInterface(r *router, a address, why string) {
	onNetwork := func(own netip.Addr) bool { return im.networkOf(own) == im.networkOf(a.prefix.Addr()) }
	for _, in := range r.instances {
		stated := slices.IndexFunc(in.addresses, func(other address) bool { return other.prefix == a.prefix })
		if stated < 0 {
			continue // compareHosts reports it
		}

		at := in.addresses[stated].at
		device := in.addresses[stated].device
		if at.Sensitive {
			device = "***"
		}

		const lost = "the interface %q of host %s is not kept, because %s; "
		if own := slices.IndexFunc(in.host.own, onNetwork); own >= 0 {
			im.add(report.Changed, at, "check that this is the right interface",
				lost+"the agent uses the interface that has %s", device, in.host.Name, why, in.host.own[own])
		} else {
			im.add(report.Todo, at, "give each host an address on that network, or set the interface of an IPAddress",
				lost+"no host address is known on its network, and the agent needs one to find the interface", device, in.host.Name, why)
		}
	}
}

// virtualDevices returns how the names begin of the interfaces that keepalived creates.
func virtualDevices(root *conf.Statement) []string {
	prefixes := []string{"vrrp"}
	for _, block := range root.Block {
		for _, s := range block.Block {
			if slices.Contains([]string{"use_vmac", "use_ipvlan", "vmac_prefix", "vmac_addr_prefix"}, s.Keyword) && len(s.Args) > 0 {
				prefixes = append(prefixes, s.Args[0])
			}
		}
	}
	return prefixes
}
