package pacemaker

import (
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

// makeNodes makes a Node of each cluster node and remote node.
func (im *importer) makeNodes() {
	for _, name := range slices.Sorted(maps.Keys(im.opts.Addresses)) {
		if im.opts.Existing {
			break // its nodes may be more than the CIB's
		}
		if n := im.c.node(name); n == nil || n.name != name || n.kind == guestNode {
			im.report.add(Todo, nil, "name one of the CIB's nodes", "an address is given for node %q, which the CIB does not have", name)
		}
	}
	for _, n := range im.c.nodes {
		node := &v1alpha1.Node{
			TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.SchemeGroupVersion.String(), Kind: "Node"},
			ObjectMeta: metav1.ObjectMeta{Name: im.nodeName(n), Labels: labels(n)},
			Spec: v1alpha1.NodeSpec{
				ClusterName: im.name, Maintenance: n.attrs.takeBool("maintenance", false),
				Addresses: im.addresses(n), Capacity: im.addQuantities(nil, n.utilization),
			},
		}
		if node.Name != n.name {
			node.Spec.HostName = n.name
		}
		if n.attrs.takeBool("standby", false) {
			node.Spec.Availability = v1alpha1.AvailabilityDrained
		}
		if a := im.unhealthy(n); a != nil {
			node.Spec.Availability = v1alpha1.AvailabilityDrained
			im.tell(Todo, a, "set its spec.availability to Available once it is healthy", "node %s is unhealthy, and is imported Drained", n.name)
		}
		if n.connection != nil {
			im.remoteNode(n, node)
		}
		im.settle(n.attrs, "attribute of node "+n.name)
		im.settle(n.utilization, "utilization")
		im.result.Nodes = append(im.result.Nodes, node)
	}
	if len(im.c.nodes) == 0 {
		im.report.add(Todo, nil, "export the CIB of a running cluster with `cibadmin --query`, or write the Nodes by hand", "the CIB has no nodes")
	}
}

// unhealthy returns a permanent health attribute that keeps resources off the node, or nil.
func (im *importer) unhealthy(n *node) *nv {
	strategy := im.c.properties.value("node-health-strategy")
	for i := range n.attrs {
		a := &n.attrs[i]
		score, _ := parseScore(a.value)
		bad := score < 0 || strings.EqualFold(a.value, "yellow") && strategy != "migrate-on-red"
		if bad && strings.HasPrefix(a.name, "#health") && strategy != "" && strategy != "none" {
			return a
		}
	}
	return nil
}

// labels are the node's permanent attributes.
func labels(n *node) map[string]string {
	var all map[string]string
	for i := range n.attrs {
		if a := &n.attrs[i]; isLabel(a.name, a.value) {
			if all == nil {
				all = map[string]string{}
			}
			a.used, all[a.name] = true, a.value
		}
	}
	return all
}

// remoteNode makes a Node without a vote, which is what a Pacemaker Remote node is.
func (im *importer) remoteNode(n *node, made *v1alpha1.Node) {
	p := n.connection.primitives[0]
	made.Spec.Votes = new(int32(0))
	connectable := slices.ContainsFunc(im.c.nodes, func(host *node) bool { return host.kind == clusterNode && n.connection.placement.allows(host) })
	if p.stopped || !connectable {
		made.Spec.Availability = v1alpha1.AvailabilityDrained
	}
	if managed, maintenance := p.meta.takeBool("is-managed", true), p.meta.takeBool("maintenance", false); !managed || maintenance {
		made.Spec.Maintenance = true
	}
	im.report.add(Todo, p.at, "install Quorate's agent on it; it must reach the API server and exchange heartbeats with all nodes",
		"the remote node %s became a Node with no vote", n.name)
	im.result.Origins[p.id] = made
	im.settlePrimitive(p)
}

func (im *importer) nodeName(n *node) string { return im.nodeNames.of(im.report, n.at, n.name) }
