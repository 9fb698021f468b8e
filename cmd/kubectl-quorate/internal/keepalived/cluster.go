package keepalived

import (
	"net/netip"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/importer/report"
	"github.com/quorate/quorate/internal/manual"
)

// maxHostAddresses leaves most of the networks to the virtual IPs.
const maxHostAddresses = 8

// makeNodes finds the networks and the hosts' addresses. Facts come before guesses, so that no guess hides one.
func (im *importer) makeNodes(groups []*group) {
	for _, g := range groups {
		for _, r := range g.routers {
			r.inferSources()
		}
	}
	for _, h := range im.hosts {
		for _, p := range h.Addresses {
			im.place(p, link{})
			im.addHostAddress(h, p.Addr())
		}
	}
	onKnownNetwork := func(a address) bool { return im.networkOf(a.prefix.Addr()) != nil }
	exactly := func(a address) { im.place(a.prefix, a.link) }
	im.placeVirtualIPs(onKnownNetwork, exactly)
	for _, h := range im.hosts {
		im.placeHost(h)
	}
	im.placeVirtualIPs(func(a address) bool { return !a.prefix.IsSingleIP() }, exactly)
	im.placeVirtualIPs(func(address) bool { return true }, func(a address) {
		if slices.ContainsFunc(im.networks, func(n *network) bool { return n.links[a.link] }) {
			exactly(a)
		} else {
			im.guess(a.prefix.Addr(), a.link)
		}
	})
	for _, h := range im.hosts {
		im.result.Nodes = append(im.result.Nodes, im.node(h))
	}
}

// inferSources finds the address of a host without unicast_src_ip: the only one that all others list as a peer and it does not.
func (r *router) inferSources() {
	listed := map[netip.Addr]int{}
	for _, in := range r.instances {
		for _, peer := range in.peers {
			listed[peer]++
		}
	}
	for _, in := range r.instances {
		own := map[netip.Addr]bool{}
		for _, peer := range in.peers {
			own[peer] = true
		}
		var candidates []netip.Addr
		for peer, count := range listed {
			if count == len(r.instances)-1 && !own[peer] {
				candidates = append(candidates, peer)
			}
		}
		if len(candidates) == 1 && !in.source.IsValid() {
			in.source = candidates[0]
		}
	}
}

// placeholders are reserved for documentation by RFC 5737, so nothing works by accident.
var placeholders = netip.MustParsePrefix("198.51.100.0/24")

// placeHost adds the host's source addresses, or a placeholder if it has no address.
func (im *importer) placeHost(h *host) {
	for _, in := range h.instances {
		if !in.source.IsGlobalUnicast() {
			continue
		}
		for _, a := range in.addresses {
			if a.prefix.Contains(in.source) && !a.prefix.IsSingleIP() {
				im.place(a.prefix, a.link)
			}
		}
		im.guess(in.source, link{}) // the source address need not be on the instance's interface
		if !im.addHostAddress(h, in.source) {
			im.drop(&in.scope, report.Todo, in.at, "give each host its own file or @ condition, and import again",
				"the source address %s also belongs to another host, or exceeds the limits of a Cluster", in.source)
		}
	}
	for a := placeholders.Addr().Next(); len(h.own) == 0 && placeholders.Contains(a); a = a.Next() {
		if im.place(netip.PrefixFrom(a, placeholders.Bits()), link{}); im.addHostAddress(h, a) {
			im.add(report.Todo, nil, "import again with --address "+h.Name+"=ADDRESS/LENGTH",
				"the files have no address of host %s: its Node has the placeholder %s", h.Name, a)
		}
	}
}

// addHostAddress reports whether the host has the address afterwards.
func (im *importer) addHostAddress(h *host, a netip.Addr) bool {
	taken := slices.ContainsFunc(im.hosts, func(other *host) bool { return slices.Contains(other.own, a) })
	if n := im.networkOf(a); n != nil && !taken && len(h.own) < maxHostAddresses {
		h.own, n.hosts = append(h.own, a), true
	}
	return slices.Contains(h.own, a)
}

func (im *importer) node(h *host) *v1alpha1.Node {
	node := &v1alpha1.Node{TypeMeta: typeMeta("Node"), ObjectMeta: metav1.ObjectMeta{Name: h.node}, Spec: v1alpha1.NodeSpec{ClusterName: im.opts.ClusterName}}
	if h.node != h.Name {
		im.add(report.Note, nil, "", "host %s became Node %s: object names must be DNS labels", h.Name, h.node)
		if len(validation.IsDNS1123Subdomain(strings.ToLower(h.Name))) == 0 {
			node.Spec.HostName = h.Name
		}
	}
	for _, p := range h.Addresses {
		if !slices.Contains(h.own, p.Addr()) {
			im.add(report.Todo, nil, "correct --address", "%s of host %s belongs to another host too, or exceeds the limits of a Cluster", p, h.Name)
		}
	}
	for _, a := range h.own {
		node.Spec.Addresses = append(node.Spec.Addresses, v1alpha1.NodeAddress{Network: im.networkOf(a).name, Address: a.String()})
	}
	return node
}

func (im *importer) makeCluster() {
	name := im.opts.ClusterName
	key := v1alpha1.SecretReference{Namespace: v1alpha1.SystemNamespace, Name: name + "-heartbeat-key"}
	spec := v1alpha1.ClusterSpec{
		Description: "Imported from keepalived", Heartbeat: v1alpha1.Heartbeat{KeySecretRef: key},
		Autonomy: v1alpha1.AutonomyEnabled, // keepalived needs no control plane either
		Networks: im.clusterNetworks(),
	}
	if len(im.receivers) > 0 {
		spec.Alerts = &v1alpha1.Alerts{Receivers: im.receivers}
	}
	var types []string
	for _, r := range im.result.Resources {
		types = append(types, string(r.Spec.Type))
	}
	if slices.Sort(types); len(types) > 0 {
		spec.AllowedResourceTypes = []v1alpha1.AllowedResourceTypes{{Name: "imported", Namespaces: []string{im.opts.Namespace}, Types: slices.Compact(types)}}
	}
	im.result.Cluster = &v1alpha1.Cluster{TypeMeta: typeMeta("Cluster"), ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: spec}
	im.result.Quorum = &v1alpha1.QuorumConfig{
		TypeMeta: typeMeta("QuorumConfig"), ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec: v1alpha1.QuorumConfigSpec{ClusterName: name, Mode: v1alpha1.QuorumNodeMajority},
	}
	if im.opts.Existing {
		return
	}
	im.add(report.Todo, nil, manual.Commands("kubectl -n ")+key.Namespace+" create secret generic "+key.Name+" --from-file=key=FILE, with 32 random bytes in FILE; "+
		"let the agents read it (config/rbac/heartbeat_key.yaml)", "the import does not create the heartbeat key Secret")
	if len(im.hosts) == 2 {
		im.add(report.Todo, nil, "add a witness ("+manual.URL+"how-to/witness.md) or a third node",
			"if the node with the lower ID fails, the other of two nodes loses quorum and serves no address")
	} else if len(im.hosts) > 2 {
		im.add(report.Changed, nil, "", "addresses are served only while a majority of the nodes is connected; VRRP needs only one host")
	}
}

func (im *importer) clusterNetworks() []v1alpha1.ClusterNetwork {
	var networks []v1alpha1.ClusterNetwork
	for _, n := range im.networks {
		out := v1alpha1.ClusterNetwork{Name: n.name, Role: v1alpha1.NetworkInternalAndClient}
		for _, p := range n.ranges {
			out.CIDRs = append(out.CIDRs, p.String())
		}
		switch {
		case !n.hosts && !n.clients:
			continue
		case !n.clients:
			out.Role = v1alpha1.NetworkInternal
		case !n.hosts:
			out.Role = v1alpha1.NetworkClient
		}
		networks = append(networks, out)
	}
	return networks
}
