package assessment

import (
	"maps"
	"net/netip"
	"slices"
	"strconv"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
)

var networkChecks = []check{
	{
		category: v1alpha1.ValidationNetworks, name: "Links", agents: true, look: links,
		well: "all nodes that are up exchange heartbeats on every heartbeat network",
	},
	{
		category: v1alpha1.ValidationNetworks, name: "Quality", agents: true, look: quality,
		well: "every heartbeat network has low packet loss and latency",
	},
	{
		category: v1alpha1.ValidationNetworks, name: "Redundancy", look: redundancy,
		well: "heartbeats use more than one network, or the cluster has only one node",
	},
	{
		category: v1alpha1.ValidationNetworks, name: "Subnets", look: subnets,
		well: "the networks' address ranges do not overlap",
	},
	{
		category: v1alpha1.ValidationNetworks, name: "Addresses", agents: true, admits: true, look: addresses,
		well: "every node has an address on each network, and it is configured on the host",
	},
	{
		category: v1alpha1.ValidationNetworks, name: "DuplicateAddresses", admits: true, look: duplicateAddresses,
		well: "no address is used twice in the cluster",
	},
	{
		category: v1alpha1.ValidationNetworks, name: "MTU", agents: true, look: mtu,
		well: "the interfaces of each network have the same MTU",
	},
	{
		category: v1alpha1.ValidationNetworks, name: "Clients", agents: true, look: clients,
		well: "every node reaches a peer or gateway on each client network",
	},
	{
		category: v1alpha1.ValidationNetworks, name: "Balancers", look: balancers,
		well: "no load balancer needs a static entry on a router; in mode Unicast, switches must flood frames for unknown MAC addresses",
	},
}

// links compares what both ends of each pair of members say: a cut in one direction is a cut.
func links(s *scene) []Finding {
	members := s.members()
	if len(members) < 2 {
		if len(s.Nodes) < 2 {
			return nil
		}
		return []Finding{unknown(s.clusterRef(), "fewer than two nodes are up, so links cannot be checked: start the other nodes")}
	}
	var found []Finding
	for _, network := range s.networks(v1alpha1.NetworkRole.CarriesHeartbeats) {
		var cut, untold []string
		ends := map[string]bool{}
		for i, a := range members {
			for _, b := range members[i+1:] {
				pair := a.Name + " and " + b.Name
				switch hears(a, b, network.Name, hears(b, a, network.Name, v1alpha1.LinkUp)) {
				case v1alpha1.LinkDown:
					cut = append(cut, pair)
					ends[nodeRef(a)], ends[nodeRef(b)] = true, true
				case v1alpha1.LinkUnknown:
					untold = append(untold, pair)
				case v1alpha1.LinkUp:
				}
			}
		}
		if len(cut) > 0 {
			found = append(found, fail(slices.Sorted(maps.Keys(ends)),
				"on network %s heartbeats fail between %s; check cables, switches and firewalls (UDP port heartbeat.port of the Cluster)", network.Name, some(cut)))
		}
		if len(untold) > 0 {
			found = append(found, unknown(nil, "on network %s no link state is reported between %s; both nodes need an address on that network",
				network.Name, some(untold)))
		}
	}
	return found
}

// hears says how a hears b, or what the other end has said if that is worse.
func hears(a, b *v1alpha1.Node, network string, other v1alpha1.LinkState) v1alpha1.LinkState {
	own := v1alpha1.LinkUnknown
	for _, p := range a.Status.Agent.Peers {
		if p.Node == b.Name && p.Network == network {
			own = p.State
		}
	}
	if own == v1alpha1.LinkDown || other == v1alpha1.LinkDown {
		return v1alpha1.LinkDown
	}
	if own == v1alpha1.LinkUp {
		return other
	}
	return v1alpha1.LinkUnknown
}

// quality tells of links that work, and not well: a node that is alive may be taken for dead.
func quality(s *scene) []Finding {
	var found []Finding
	for _, n := range s.reported() {
		for _, p := range n.Status.Agent.Problems {
			if p.Reason == v1alpha1.ProblemPoorLink {
				found = append(found, warning([]string{nodeRef(n)}, "%s", p.Message))
			}
		}
	}
	return found
}

func redundancy(s *scene) []Finding {
	if carriers := s.networks(v1alpha1.NetworkRole.CarriesHeartbeats); len(carriers) == 1 && len(s.Nodes) > 1 {
		return []Finding{warning(s.clusterRef(), "only network %s carries heartbeats: if it fails, every node is isolated and all groups stop; "+
			"add a second network, on separate switches, to spec.networks", carriers[0].Name)}
	}
	return nil
}

func subnets(s *scene) []Finding {
	var found []Finding
	networks := s.networks(anyUse)
	for i, a := range networks {
		for _, b := range networks[i+1:] {
			if one, other := overlap(a.CIDRs, b.CIDRs); one != "" {
				found = append(found, warning(s.clusterRef(), "networks %s (%s) and %s (%s) overlap: a host may send on either interface, "+
					"so both networks may depend on one cable; give each its own subnet", a.Name, one, b.Name, other))
			}
		}
	}
	return found
}

func overlap(a, b []string) (one, other string) {
	for _, x := range a {
		for _, y := range b {
			p, bad := netip.ParsePrefix(x)
			q, worse := netip.ParsePrefix(y)
			if bad == nil && worse == nil && p.Overlaps(q) {
				return x, y
			}
		}
	}
	return "", ""
}

// addresses looks for nodes that cannot use a network, by their specs and by what their hosts have.
func addresses(s *scene) []Finding {
	var found []Finding
	for _, n := range s.Nodes {
		ref := []string{nodeRef(n)}
		for _, network := range s.networks(anyUse) {
			has := false
			for _, a := range n.Spec.Addresses {
				if a.Network != network.Name {
					continue
				}
				has = true
				if one, _ := overlap([]string{hostPrefix(a.Address)}, network.CIDRs); one == "" {
					found = append(found, fail(ref, "address %s is outside the ranges of network %s: correct spec.addresses or the network's cidrs",
						a.Address, network.Name))
				}
			}
			if !has {
				found = append(found, warning(ref, "the node has no address on network %s, so it cannot use that network: add one to spec.addresses", network.Name))
			}
		}
		if n.Status.Agent == nil {
			continue
		}
		for _, p := range n.Status.Agent.Problems {
			if p.Reason == v1alpha1.ProblemMissingAddress {
				found = append(found, fail(ref, "network %s: %s; configure it on the host, or correct spec.addresses", p.Object, p.Message))
			}
		}
		for _, i := range n.Status.Agent.Interfaces {
			if i.State == v1alpha1.LinkDown && i.Name != "" {
				found = append(found, fail(ref, "interface %s on network %s is down or has no carrier: check the cable", i.Name, i.Network))
			}
		}
	}
	return found
}

func hostPrefix(address string) string {
	ip, err := netip.ParseAddr(address)
	if err != nil {
		return ""
	}
	return netip.PrefixFrom(ip, ip.BitLen()).String()
}

func duplicateAddresses(s *scene) []Finding {
	users := map[netip.Addr][]string{}
	use := func(address, by string) {
		ip, err := netip.ParseAddr(address)
		if err == nil && !slices.Contains(users[ip], by) {
			users[ip] = append(users[ip], by)
		}
	}
	for _, n := range s.Nodes {
		for _, a := range n.Spec.Addresses {
			use(a.Address, nodeRef(n))
		}
	}
	for _, r := range s.Resources {
		if p, err := netip.ParsePrefix(typespec.Describe(&r.Spec).VirtualIP); err == nil {
			use(p.Addr().String(), resourceRef(r))
		}
	}
	if s.Cluster != nil && s.Cluster.Spec.Access != nil {
		if p, err := netip.ParsePrefix(s.Cluster.Spec.Access.Address); err == nil {
			use(p.Addr().String(), s.clusterRef()[0])
		}
	}
	var found []Finding
	for _, ip := range slices.SortedFunc(maps.Keys(users), netip.Addr.Compare) {
		if by := users[ip]; len(by) > 1 {
			found = append(found, fail(by, "these objects all use address %s: give each its own", ip))
		}
	}
	return found
}

func mtu(s *scene) []Finding {
	var found []Finding
	for _, network := range s.networks(anyUse) {
		var untold []string
		values, by := groupedBy(s.reported(), func(n *v1alpha1.Node) string {
			for _, i := range n.Status.Agent.Interfaces {
				if i.Network == network.Name && i.MTU > 0 {
					return strconv.Itoa(int(i.MTU))
				}
			}
			if slices.ContainsFunc(n.Spec.Addresses, func(a v1alpha1.NodeAddress) bool { return a.Network == network.Name }) {
				untold = append(untold, nodeRef(n))
			}
			return ""
		})
		if len(values) > 1 {
			found = append(found, warning(s.clusterRef(), "the MTU of network %s is %s: large packets are lost between these nodes even though "+
				"heartbeats arrive; set the same MTU on all nodes", network.Name, unlike(values, by)))
		}
		if len(untold) > 0 {
			found = append(found, unknown(untold, "these nodes do not report the MTU of their interface on network %s: no interface has the node's address, or "+
				"the agent is too old", network.Name))
		}
	}
	return found
}

func clients(s *scene) []Finding {
	var found []Finding
	for _, network := range s.networks(v1alpha1.NetworkRole.ServesClients) {
		var untold []string
		for _, n := range s.members() {
			at := slices.IndexFunc(n.Status.Agent.Interfaces, func(i v1alpha1.AgentInterface) bool { return i.Network == network.Name })
			switch {
			case at < 0:
			case n.Status.Agent.Interfaces[at].Reach == v1alpha1.NetworkIsolated:
				found = append(found, fail([]string{nodeRef(n)}, "the host is cut off from network %s or from its gateways: "+
					"groups with virtual IPs on it move to other nodes; check the host's cable and switch", network.Name))
			case n.Status.Agent.Interfaces[at].Reach != v1alpha1.NetworkReached:
				untold = append(untold, nodeRef(n))
			}
		}
		if len(untold) > 0 {
			found = append(found, unknown(untold, "these nodes cannot check client connectivity on network %s: there is no peer or gateway to probe; "+
				"add a router to the network's gateways", network.Name))
		}
	}
	return found
}
