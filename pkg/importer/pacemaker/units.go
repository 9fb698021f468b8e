package pacemaker

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
)

// unit is a future ResourceGroup: the resources that mandatory colocations tie together.
type unit struct {
	// resources begin with the one that the others follow.
	resources []*resource
	// eligible says, by node index, whether all resources may run there.
	eligible   []bool
	balanced   bool
	promotable bool
	// leader is the unit that this one was merged into.
	leader *unit

	// main is the resource that the ResourceGroup is named for. Both are empty if nothing is imported.
	main     *resource
	name     string
	classes  []string
	affinity []v1alpha1.GroupAffinity
	// links are the dependencies and required affinities, before cycles are removed.
	links     []link
	dependsOn []string
}

// primitives are all primitives of the unit, in their order.
func (u *unit) primitives() []*primitive {
	var all []*primitive
	for _, r := range u.resources {
		all = append(all, r.primitives...)
	}
	return all
}

func (u *unit) root() *unit {
	root := u
	for root.leader != nil {
		root = root.leader
	}
	for u != root {
		u, u.leader = u.leader, root
	}
	return root
}

// allowed are the nodes that may run the unit.
func (u *unit) allowed(nodes []*node) []*node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n *node) bool { return !u.eligible[n.index] })
}

// within reports whether every node that is eligible for u is eligible for the other unit.
func (u *unit) within(other *unit) bool {
	for i, ok := range u.eligible {
		if ok && !other.eligible[i] {
			return false
		}
	}
	return true
}

func (u *unit) meets(other *unit) bool {
	for i, ok := range u.eligible {
		if ok && other.eligible[i] {
			return true
		}
	}
	return false
}

// restrict removes the nodes that are not eligible for the other unit.
func (u *unit) restrict(other *unit) {
	for i, ok := range other.eligible {
		u.eligible[i] = u.eligible[i] && ok
	}
}

// onOneNode reports whether the end means a single node: that of an ordinary resource, or of a promoted instance.
func (e end) onOneNode() bool {
	return e.resource.shape == single && e.role == "" || e.resource.shape == promotable && e.role == rolePromoted
}

func (e end) everywhere() bool { return e.resource.shape == balanced && e.role == "" }

func (e end) placeable() bool {
	return slices.ContainsFunc(e.resource.primitives, func(p *primitive) bool { return p.fate == undecided })
}

// divide makes one unit of each resource, and merges those that mandatory colocations tie together.
func (im *importer) divide(pairs []pair) {
	pairs = slices.DeleteFunc(slices.Clone(pairs), func(p pair) bool { return p.score < infinity || !p.a.placeable() || !p.b.placeable() })
	for _, p := range pairs {
		if p.a.everywhere() && p.b.onOneNode() && !p.a.resource.sharesAddress() {
			p.a.resource.shape = single
			im.report.add(Note, p.at, "", "clone %s can run only on the node of %s: its group has mode Failover", p.a.id, p.b.id)
		}
	}
	for _, r := range im.c.resources {
		r.unit = &unit{resources: []*resource{r}, balanced: r.shape == balanced, promotable: r.shape == promotable}
		for _, n := range im.c.nodes {
			r.unit.eligible = append(r.unit.eligible, r.placement.allows(n))
		}
	}
	for _, p := range pairs {
		if a, b := p.a.unit().root(), p.b.unit().root(); a != b && mergeable(p, a, b) {
			a.leader, b.promotable = b, a.promotable || b.promotable
			b.restrict(a)
		}
	}
	for _, r := range im.c.resources {
		if root := r.unit.root(); root == r.unit {
			im.units = append(im.units, root)
		} else {
			r.unit, root.resources = root, append(root.resources, r)
		}
	}
}

// mergeable reports whether one ResourceGroup can express that a runs with b. A merge must not cost a clone any of its instances.
func mergeable(p pair, a, b *unit) bool {
	switch {
	case !p.influence || !a.meets(b):
		return false
	case p.a.onOneNode() && p.b.onOneNode():
		return (!a.promotable || a.within(b)) && (!b.promotable || b.within(a))
	default:
		return p.a.everywhere() && p.b.everywhere() && b.within(a)
	}
}

// nameUnits names the units of which something is imported, and forgets the others.
func (im *importer) nameUnits() {
	im.units = slices.DeleteFunc(im.units, func(u *unit) bool {
		i := slices.IndexFunc(u.resources, func(r *resource) bool { return end{resource: r}.imported() })
		if i >= 0 {
			u.main = u.resources[i]
			if u.main.primitives[0].isDRBD() && i+1 < len(u.resources) { // name the group for its service, not for its disk
				u.main = u.resources[i+1]
			}
			u.name = im.groupNames.of(im.report, u.main.at, u.main.id)
		}
		return i < 0
	})
}
