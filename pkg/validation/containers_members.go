package validation

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

const nodeAddressesField = "spec.container.nodeAddresses"

// nodeAddressFault returns the field that keeps a container from having an address on each of its nodes, and why.
func nodeAddressFault(r *v1alpha1.Resource, g *v1alpha1.ResourceGroup) (field, why string) {
	entries := r.Spec.Container.NodeAddresses
	if len(entries) == 0 {
		return "", ""
	}
	if g != nil && !snapshot.Balanced(g) {
		return nodeAddressesField, "group " + g.Name + " has mode Failover, so the container keeps one address: use address"
	}
	var nodes []string
	for _, entry := range entries {
		nodes = append(nodes, entry.Node)
	}
	if len(r.Spec.PossibleOwners) == 0 {
		return "spec.possibleOwners", fmt.Sprintf("the container can run only where it has an address: list %v", nodes)
	}
	for _, owner := range r.Spec.PossibleOwners {
		if !slices.Contains(nodes, owner) {
			return nodeAddressesField, "the possible owner " + owner + " has no address: add an entry for it"
		}
	}
	return "", ""
}

// memberFault says why a balancer cannot forward clients to a container, or returns "".
func memberFault(b *v1alpha1.NetworkLoadBalancer, name string, c *v1alpha1.Container) string {
	if network := cmp.Or(c.Network, v1alpha1.ContainerNetworkHost); network == v1alpha1.ContainerNetworkHost {
		return fmt.Sprintf("container %s has network %s: the balancer forwards only to containers with network Private "+
			"or Bridged", name, network)
	}
	shared, err := netip.ParsePrefix(b.ClusterIP)
	for _, entry := range c.NodeAddresses {
		own, malformed := netip.ParsePrefix(entry.Address)
		if err == nil && malformed == nil && !shared.Contains(own.Addr()) { // other rules report malformed addresses
			return fmt.Sprintf("container %s has the address %s on %s, which is outside the balancer's subnet %s",
				name, own.Addr(), entry.Node, shared.Masked())
		}
	}
	return ""
}
