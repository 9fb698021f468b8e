package merge

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Overlaps reports whether an import has the name of an existing cluster, or one of its hosts.
func Overlaps(existing, imported *snapshot.Objects) bool {
	m := &merger{existing: existing}
	isNode := func(n *v1alpha1.Node) bool { return m.nodeFor(n) != nil }
	return imported.Cluster.Name == existing.Name || slices.ContainsFunc(imported.Nodes, isNode)
}

func (m *merger) nodeFor(imported *v1alpha1.Node) *v1alpha1.Node {
	short, _, _ := strings.Cut(strings.ToLower(imported.HostNameOrDefault()), ".")
	return cmp.Or(m.existing.Node(imported.Name), m.existing.Node(short), m.nodeWithAddressOf(imported))
}

// matchNodes finds each imported host among the nodes, by its name or else by an address.
func (m *merger) matchNodes() error {
	for _, n := range m.imported.Nodes {
		match := m.nodeFor(n)
		if match == nil {
			return fmt.Errorf("host %[1]s is not a node of cluster %[2]s: join it first, or identify its node with "+
				"--address %[1]s=ADDRESS/LENGTH", n.HostNameOrDefault(), m.existing.Name)
		}
		if slices.Contains(slices.Collect(maps.Values(m.nodes)), match.Name) {
			return fmt.Errorf("%s and another host are both node %s: correct their names or addresses", n.Name, match.Name)
		}
		m.nodes[n.Name] = match.Name
		m.extendNode(match, n)
	}
	return nil
}

func (m *merger) nodeWithAddressOf(imported *v1alpha1.Node) *v1alpha1.Node {
	for _, n := range m.existing.Nodes {
		for _, a := range imported.Spec.Addresses {
			if slices.ContainsFunc(n.Spec.Addresses, func(own v1alpha1.NodeAddress) bool { return own.Address == a.Address }) {
				return n
			}
		}
	}
	return nil
}

// extendNode adds the labels, capacity and fencing that a node lacks.
func (m *merger) extendNode(existing, imported *v1alpha1.Node) {
	n := &v1alpha1.Node{TypeMeta: imported.TypeMeta, ObjectMeta: metadata(existing), Spec: existing.Spec}
	for key, value := range imported.Labels {
		if !metav1.HasLabel(n.ObjectMeta, key) {
			metav1.SetMetaDataLabel(&n.ObjectMeta, key, value)
		}
	}
	if len(n.Spec.Capacity) == 0 {
		n.Spec.Capacity = imported.Spec.Capacity
	}
	if len(n.Spec.Fencing) == 0 && len(imported.Spec.Fencing) > 0 {
		n.Spec.Fencing = imported.Spec.Fencing
		n.Spec.FencingPolicy = imported.Spec.FencingPolicy
		n.Spec.PowerAfterFencing = imported.Spec.PowerAfterFencing
	}
	if imported.Spec.Maintenance || imported.Spec.Availability == v1alpha1.AvailabilityDrained {
		m.todo("Node", n.Name, "the host was in standby or maintenance, which is not carried over", "drain it if needed")
	}
	if !equality.Semantic.DeepEqual(n.Spec, existing.Spec) || !maps.Equal(n.Labels, existing.Labels) {
		m.added.Nodes = append(m.added.Nodes, n)
	}
}

// networkOf returns the network that has an address, and its subnet.
func networkOf(c *v1alpha1.Cluster, ip netip.Addr) (*v1alpha1.ClusterNetwork, netip.Prefix) {
	for i, n := range c.Spec.Networks {
		for _, cidr := range n.CIDRs {
			if subnet, _ := netip.ParsePrefix(cidr); subnet.Contains(ip) {
				return &c.Spec.Networks[i], subnet
			}
		}
	}
	return nil, netip.Prefix{}
}

// networkFor returns the network for a virtual IP. It adds the subnet to the Cluster if that lacks it.
func (m *merger) networkFor(importedName, address string) string {
	cluster := m.added.Cluster
	vip, _ := netip.ParsePrefix(address)
	if known, _ := networkOf(cluster, vip.Addr()); known != nil {
		return known.Name
	}
	imported, subnet := networkOf(m.imported.Cluster, vip.Addr())
	if imported == nil {
		return importedName // validation reports it
	}
	for _, cidr := range imported.CIDRs { // these subnets share an interface
		neighbour, _ := netip.ParsePrefix(cidr)
		if known, _ := networkOf(cluster, neighbour.Addr()); known != nil {
			known.CIDRs = append(known.CIDRs, subnet.String())
			return known.Name
		}
	}
	name := unusedName(importedName, cluster.Spec.Networks, func(n v1alpha1.ClusterNetwork) string { return n.Name })
	network := v1alpha1.ClusterNetwork{Name: name, Role: v1alpha1.NetworkClient, CIDRs: imported.CIDRs}
	cluster.Spec.Networks = append(cluster.Spec.Networks, network)
	return name
}
