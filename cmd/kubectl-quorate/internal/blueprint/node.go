package blueprint

import (
	"net/netip"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/nodename"
)

func nodeWizard() *Wizard {
	return &Wizard{
		Kind: "node", Title: "Node", build: buildNode,
		Summary:  "Another host that can run the cluster's groups.",
		Examples: []string{"node-d --address 10.77.1.14,10.77.2.14", "db4 --host-name db4.example.com --address 10.77.2.14 --role Standby"},
		Sections: []Section{
			{Title: "Host", Fields: []Field{nameField("The short name of the host.", "new-node"), {
				Name: "address", Label: "Addresses", Type: Words, required: always,
				Hint:   "The host's own address on each of the cluster's networks.",
				detail: func(f *Form) string { return listing("Networks", describeNetworks(f.clusterSpec().Networks)) },
				paths:  []string{"spec.addresses", "spec.ipAddress", "spec.networkLoadBalancer", "spec.container"},
			}, {
				Name: "host-name", Label: "Host name", Example: "db4.example.com", paths: []string{"spec.hostName"},
				Hint: "The host's name in Kubernetes, if it differs from the name of the Node.",
			}, descriptionField()}},
			{Title: "Placement and quorum", Fields: []Field{{
				Name: "role", Label: "Role", Type: OneOf, fallback: fixed(string(v1alpha1.NodeActive)), Hint: "When the node runs groups.",
				Options: []Choice{
					{string(v1alpha1.NodeActive), "Preferred for new groups"},
					{string(v1alpha1.NodeStandby), "Kept free of new groups; while empty, preferred after a failure or drain"},
				},
			}, {
				Name: "no-vote", Label: "No quorum vote", Type: Switch, Hint: "Leaves the node out when quorum is counted.",
			}, {
				Name: "fault-domain", Label: "Fault domain", Example: "rack-2", paths: []string{"spec.faultDomain"},
				Hint: "The rack, room or site that the host shares with others.",
			}}},
		},
	}
}

func buildNode(d *draft) {
	n := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: d.name()}, Spec: v1alpha1.NodeSpec{
		ClusterName: d.objects.Name, Description: d.get("description"), HostName: d.unlessDefault("host-name", d.name()),
		Role: v1alpha1.NodeRole(d.unlessDefault("role", string(v1alpha1.NodeActive))), FaultDomain: d.get("fault-domain"),
		Addresses: d.nodeAddresses("address", d.words("address"), d.clusterSpec().Networks, d.objects.Nodes),
	}}
	if d.on("no-vote") {
		n.Spec.Votes = new(int32(0))
	}
	if n.Spec.HostName != "" {
		d.checkHost("host-name", n.Spec.HostName, d.objects.Nodes)
		if names := nodename.Candidates(n.Spec.HostName); d.Typed(NameField) && !slices.Contains(names, n.Name) {
			d.warn("host-name", "an agent that runs as a pod on this host needs a Node named %s", strings.Join(names, " or "))
		}
	}
	d.add("Node", n)
	d.needAgents(n)
}

func (d *draft) checkHost(field, host string, others []*v1alpha1.Node) bool {
	switch {
	case len(validation.IsDNS1123Subdomain(host)) > 0:
		d.fail(field, "%q is not a host name: use lower-case letters, digits, hyphens and dots", host)
	case slices.ContainsFunc(others, func(n *v1alpha1.Node) bool { return n.HostNameOrDefault() == host }):
		d.fail(field, "host %s already has a Node", host)
	default:
		return true
	}
	return false
}

// newNode returns the Node of a host, under the first name that is free. It returns nil after an error.
func (d *draft) newNode(cluster, host string, others []*v1alpha1.Node) *v1alpha1.Node {
	n := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: host}, Spec: v1alpha1.NodeSpec{ClusterName: cluster}}
	if !d.checkHost("node", host, others) {
		return nil
	}
	for _, name := range nodename.Candidates(host) {
		if !slices.ContainsFunc(others, func(other *v1alpha1.Node) bool { return other.Name == name }) {
			if n.Name = name; name != host {
				n.Spec.HostName = host
			}
			return n
		}
	}
	d.fail("node", "no Node name is free for host %s: another host has the same short name", host)
	return nil
}

// nodeAddresses assigns each of a host's addresses to its network.
func (d *draft) nodeAddresses(field string, texts []string, networks []v1alpha1.ClusterNetwork, others []*v1alpha1.Node) []v1alpha1.NodeAddress {
	addresses, heartbeats := []v1alpha1.NodeAddress{}, false
	for _, text := range texts {
		address, err := netip.ParseAddr(text)
		if err != nil {
			d.fail(field, "%q is not an IP address without a prefix length", text)
			continue
		}
		network, subnet := networkOf(networks, address)
		if network.Name == "" {
			d.fail(field, "%s is in none of the cluster's networks: %s", address, strings.Join(describeNetworks(networks), ", "))
			continue
		}
		if isReserved(address, subnet) {
			d.fail(field, reservedAddress, address, subnet)
		}
		for _, other := range others {
			if slices.ContainsFunc(other.Spec.Addresses, func(a v1alpha1.NodeAddress) bool { return hostPart(a.Address) == address }) {
				d.fail(field, "%s is the address of Node %s", address, other.Name)
			}
		}
		heartbeats = heartbeats || network.Role.CarriesHeartbeats()
		addresses = append(addresses, v1alpha1.NodeAddress{Network: network.Name, Address: address.String()})
	}
	if !heartbeats {
		d.fail(field, "a node needs an address on a network that carries heartbeats")
	}
	return addresses
}

func (d *draft) needAgents(nodes ...*v1alpha1.Node) {
	var hosts []string
	for _, n := range nodes {
		hosts = append(hosts, n.HostNameOrDefault())
	}
	if len(hosts) > 0 {
		d.prepare("Run the agent on each new host. Label a Kubernetes node as below; for any other host, see "+manual.URL+"install.md.",
			manual.Commands("kubectl label node ")+strings.Join(hosts, " ")+" quorate.io/agent=true")
	}
}
