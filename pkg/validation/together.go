package validation

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Together are the resources that must be in one group with the given one, itself included: what it depends on and what depends on it,
// directly or through others, a container with the disks that it sees, and all that is on one physical disk. They are found in whatever
// group of the namespace they are, so that a tree which was torn apart is whole again. What depends on others comes before them.
func Together(r *v1alpha1.Resource, all []*v1alpha1.Resource) []*v1alpha1.Resource {
	var near []*v1alpha1.Resource // of the namespace, not yet found
	for _, other := range all {
		if other.Namespace == r.Namespace && other.Name != r.Name {
			near = append(near, other)
		}
	}
	tree := []*v1alpha1.Resource{r}
	for i := 0; i < len(tree); i++ {
		near = slices.DeleteFunc(near, func(other *v1alpha1.Resource) bool {
			tied := uses(tree[i], other) || uses(other, tree[i]) || shareDisk(tree[i], other)
			if tied {
				tree = append(tree, other)
			}
			return tied
		})
	}
	return dependentsFirst(tree)
}

// uses says that a resource names the other one as what it depends on, or sees a disk of it.
func uses(r, other *v1alpha1.Resource) bool {
	if slices.Contains(providerNames(r), other.Name) {
		return true
	}
	c := r.Spec.Container
	if c == nil {
		return false
	}
	return slices.ContainsFunc(c.Mounts, func(m v1alpha1.ContainerMount) bool { return m.Disk == other.Name }) ||
		slices.ContainsFunc(c.Devices, func(d string) bool {
			return snapshot.Disk(other) != "" && wholeDisk(d) == wholeDisk(snapshot.Disk(other))
		})
}

// shareDisk says that both are on one physical disk, which belongs to one group.
func shareDisk(a, b *v1alpha1.Resource) bool {
	return a.Spec.PhysicalDisk != nil && b.Spec.PhysicalDisk != nil && wholeDisk(a.Spec.PhysicalDisk.Device) == wholeDisk(b.Spec.PhysicalDisk.Device)
}

// dependentsFirst orders resources so that none comes before what depends on it; by name where that leaves a choice, or there is a circle.
func dependentsFirst(tree []*v1alpha1.Resource) []*v1alpha1.Resource {
	slices.SortFunc(tree, func(a, b *v1alpha1.Resource) int { return cmp.Compare(a.Name, b.Name) })
	ordered := make([]*v1alpha1.Resource, 0, len(tree))
	for len(tree) > 0 {
		i := slices.IndexFunc(tree, func(r *v1alpha1.Resource) bool {
			return !slices.ContainsFunc(tree, func(other *v1alpha1.Resource) bool { return other != r && uses(other, r) })
		})
		i = max(i, 0)
		ordered = append(ordered, tree[i])
		tree = slices.Delete(tree, i, i+1)
	}
	return ordered
}
