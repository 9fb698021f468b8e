package validation

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// neighbour is a Private container as others meet it that may be on the same host.
type neighbour struct {
	*v1alpha1.Resource
	network netip.Prefix
	owners  []string // nil for every node
}

func isPrivate(r *v1alpha1.Resource) bool {
	return r.Spec.Container != nil && r.Spec.Container.Network == v1alpha1.ContainerNetworkPrivate
}

// privateAddresses keeps the networks behind the hosts apart from those between them, and from each other where two may be on one host. An
// address there is given to one container only, as far as a host can have both: the strongest claim keeps it.
func privateAddresses(s *scope) []Finding {
	users := slices.DeleteFunc(slices.Clone(s.Resources), func(r *v1alpha1.Resource) bool {
		return !isPrivate(r) || s.groups[snapshot.GroupKeyOf(r)] == nil
	})
	rank := make(map[*v1alpha1.Resource]claim, len(users))
	for _, r := range users {
		rank[r] = s.claimOf(r, func(c *v1alpha1.Resource) string { return string(c.Spec.Container.Network) + c.Spec.Container.Address })
		switch {
		case rank[r] >= claimNew:
		case s.ownersEdited(r):
			rank[r] = claimNew
		case snapshot.PossibleOwners(s.resources[snapshot.GroupKeyOf(r)]) == nil:
			rank[r] = claimAccepted // if two accepted addresses meet, this group has lost the resource that kept them apart
		default:
			rank[r] = claimRunning
		}
	}
	sortByRank(users, rank)
	var found []Finding
	var networks []netip.Prefix // in the order in which they came
	at, in := map[netip.Addr][]neighbour{}, map[netip.Prefix][]neighbour{}
	for _, r := range users {
		address, _, err := r.Spec.Container.PrivateAddress()
		if err != nil {
			found = append(found, certain(aboutResource(r, "spec.container.address", v1alpha1.ReasonInvalid, err.Error())))
			continue
		}
		n := neighbour{Resource: r, network: address.Masked(), owners: snapshot.PossibleOwners(s.resources[snapshot.GroupKeyOf(r)])}
		why := s.ofCluster(n.network)
		if other := n.meets(at[address.Addr()]); why == "" && other != nil {
			why = fmt.Sprintf("%s is the address of Resource %s/%s, which may be on the same node: choose another one", address.Addr(), other.Namespace, other.Name)
		}
		if why == "" {
			why = n.overlaps(networks, in)
		}
		if why != "" {
			found = append(found, aboutResource(r, "spec.container.address", v1alpha1.ResourceReasonAddressInUse, why))
			continue
		}
		if in[n.network] == nil {
			networks = append(networks, n.network)
		}
		at[address.Addr()], in[n.network] = append(at[address.Addr()], n), append(in[n.network], n)
	}
	return found
}

// ofCluster says which network of the Cluster a private one would hide from its host.
func (s *scope) ofCluster(private netip.Prefix) string {
	for _, name := range sortedKeys(s.networks) {
		for _, cidr := range s.networks[name].CIDRs {
			if known, err := netip.ParsePrefix(cidr); err == nil && known.Overlaps(private) {
				return fmt.Sprintf("%s overlaps with %s, network %q of Cluster %s: a Private container needs a subnet that is not used elsewhere", private, cidr, name, s.Name)
			}
		}
	}
	return ""
}

// meets returns the first of the others that may be on one host with it.
func (n neighbour) meets(others []neighbour) *neighbour {
	i := slices.IndexFunc(others, func(o neighbour) bool {
		return snapshot.GroupKeyOf(o.Resource) == snapshot.GroupKeyOf(n.Resource) || intersect(o.owners, n.owners)
	})
	if i < 0 {
		return nil
	}
	return &others[i]
}

// overlaps says which other network has addresses of this one on a host that may have both: it would not know where they are.
func (n neighbour) overlaps(networks []netip.Prefix, in map[netip.Prefix][]neighbour) string {
	for _, network := range networks {
		if network == n.network || !network.Overlaps(n.network) {
			continue
		}
		if other := n.meets(in[network]); other != nil {
			return fmt.Sprintf("%s overlaps with %s of Resource %s/%s, which may be on the same node: give both the same prefix length, or use separate subnets",
				n.network, network, other.Namespace, other.Name)
		}
	}
	return ""
}
