package blueprint

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/sharedisk"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// related returns the cluster with only the groups that the added objects join or compete with. Validating all groups of a
// large cluster takes too long to repeat while the user types. Plan.Predict validates against all of them.
func related(o, added *snapshot.Objects) *snapshot.Objects {
	wanted, keep := claimsOf(added), map[model.GroupKey]bool{}
	for _, r := range added.Resources {
		keep[snapshot.GroupKeyOf(r)] = true
	}
	for _, r := range o.Resources {
		// Replicated resources compete for ports and device numbers. A cluster has few of them.
		if wanted.collideWith(r) || replicationPort(&r.Spec) != 0 {
			keep[snapshot.GroupKeyOf(r)] = true
		}
	}
	narrow := *o
	narrow.Groups = slices.DeleteFunc(slices.Clone(o.Groups), func(g *v1alpha1.ResourceGroup) bool { return !keep[snapshot.Key(g)] })
	narrow.Resources = slices.DeleteFunc(slices.Clone(o.Resources), func(r *v1alpha1.Resource) bool { return !keep[snapshot.GroupKeyOf(r)] })
	return &narrow
}

// claims are the things that only one object of a cluster may use.
type claims struct {
	addresses           []netip.Addr
	names, disks, paths []string
}

func claimsOf(o *snapshot.Objects) *claims {
	c := &claims{}
	for _, n := range o.Nodes {
		for _, a := range n.Spec.Addresses {
			c.addresses = append(c.addresses, hostPart(a.Address))
		}
	}
	if o.Quorum != nil && o.Quorum.Spec.Witness != nil {
		c.disks = append(c.disks, wholeDisk(witnessDevice(o.Quorum)))
		if share := o.Quorum.Spec.Witness.FileShare; share != nil {
			c.paths = append(c.paths, share.Path)
		}
	}
	for _, r := range o.Resources {
		c.addresses, c.names = append(c.addresses, hostPart(addressOf(r))), append(c.names, networkName(r))
		c.disks, c.paths = append(c.disks, wholeDisk(snapshot.Disk(r))), append(c.paths, snapshot.MountPath(r))
	}
	return c
}

func (c *claims) collideWith(r *v1alpha1.Resource) bool {
	address, name, disk, mount := addressOf(r), networkName(r), snapshot.Disk(r), snapshot.MountPath(r)
	return address != "" && slices.Contains(c.addresses, hostPart(address)) ||
		name != "" && slices.Contains(c.names, name) ||
		disk != "" && slices.Contains(c.disks, wholeDisk(disk)) ||
		mount != "" && slices.ContainsFunc(c.paths, func(p string) bool {
			return p != "" && (sharedisk.Within(p, mount) || sharedisk.Within(mount, p))
		})
}

func addressOf(r *v1alpha1.Resource) string {
	switch {
	case r.Spec.IPAddress != nil:
		return r.Spec.IPAddress.Address
	case r.Spec.NetworkLoadBalancer != nil:
		return r.Spec.NetworkLoadBalancer.ClusterIP
	case r.Spec.Container != nil:
		return r.Spec.Container.Address
	}
	return ""
}

func networkName(r *v1alpha1.Resource) string {
	if r.Spec.NetworkName == nil {
		return ""
	}
	return r.Spec.NetworkName.Name
}

func wholeDisk(device string) string {
	whole, _, _ := strings.Cut(device, "-part")
	return whole
}
