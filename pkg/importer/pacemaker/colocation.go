package pacemaker

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
)

// pair says that resource a is to run with resource b.
type pair struct {
	at    *element
	a, b  end
	score int
	// influence says that a failure of a may move b.
	influence bool
}

// colocations are the colocation constraints, by the sign of their scores.
type colocations struct {
	together []pair
	apart    []separation
}

func (im *importer) readColocations() *colocations {
	all := &colocations{}
	for _, e := range im.c.constraintsOf("rsc_colocation") {
		im.readColocation(e, all)
	}
	return all
}

func (im *importer) readColocation(e *element, all *colocations) {
	score, ok := parseScore(e.take("score"))
	if !ok && e.get("score") != "" {
		im.omit(NotImported, e, "fix its score", "the score %q is invalid", e.get("score"))
		return
	}
	influence, attribute := e.takeFlag("influence"), e.take("node-attribute")
	relate := func(score int) func(a, b end) {
		return func(a, b end) {
			switch {
			case score == 0:
				im.omit(Note, e, "", "a colocation with the score 0 has no effect")
			case attribute != "" && attribute != "#uname":
				im.unsupported(e, score, a, "use Node.spec.faultDomain and preferredFaultDomain for sites",
					"the constraint colocates resources by the node attribute %q, not by node", attribute)
			case score > 0 && a.pairable(b):
				if a.resource.index == b.resource.index {
					im.alter(e, "", "each instance of %s runs with the instance of %s that has its number", a.resource.clone.id, b.resource.clone.id)
					all.together = append(all.together, pair{e, a, b, score, influence})
				}
			case score > 0 && b.oneOf > 0:
				im.unsupported(e, score, a, "add an affinity with one of its groups", "a resource cannot follow any instance of the unique clone %s", b.resource.clone.id)
			case score > 0:
				all.together = append(all.together, pair{e, a, b, score, influence})
			default:
				all.apart = append(all.apart, separation{e, []end{a, b}, score})
			}
		}
	}
	sets := e.all("resource_set")
	if len(sets) == 0 {
		im.cross(e, im.expand(e, e.take("rsc"), e.takeRole("rsc-role")), im.expand(e, e.take("with-rsc"), e.takeRole("with-rsc-role")), relate(score))
		return
	}
	if !im.instancesInSets(e, sets) {
		im.readColocatedSets(e, score, relate, all)
	}
}

// readColocatedSets relates each resource of a set to the one before it, and each set to the one after it.
func (im *importer) readColocatedSets(e *element, score int, relate func(score int) func(a, b end), all *colocations) {
	var followers []end
	for _, set := range e.all("resource_set") {
		members, own := im.members(e, set, set.takeRole("role")), score
		if s, ok := parseScore(set.get("score")); ok {
			own = s
		}
		first, last := members, members
		if set.takeFlag("sequential") && len(members) > 0 {
			first, last = members[:1], members[len(members)-1:]
			if own < 0 && e.get("node-attribute") == "" && len(members) > 1 {
				all.apart = append(all.apart, separation{e, members, own})
			} else {
				chain(members, set.takeOneOf("ordering", "group", "listed") == "listed", relate(own))
			}
		}
		im.cross(e, followers, last, relate(score))
		followers = first
	}
	im.cite(e)
}

// chain relates each resource to the one before it, or with reverse to the one after it.
func chain(members []end, reverse bool, relate func(a, b end)) {
	for i := 1; i < len(members); i++ {
		if reverse {
			relate(members[i-1], members[i])
		} else {
			relate(members[i], members[i-1])
		}
	}
}

// unsupported reports a colocation that has no equivalent. A mandatory one keeps its dependent resource Offline.
func (im *importer) unsupported(e *element, score int, dependent end, do, why string, args ...any) {
	if score == infinity || score == -infinity {
		im.lose(e, []end{dependent}, do, why, args...)
	} else {
		im.omit(NotImported, e, do, why, args...)
	}
}

// colocate expresses a positive colocation by the ResourceGroup that both resources are in, or by an affinity.
func (im *importer) colocate(p pair) {
	mandatory := p.score == infinity
	if mandatory {
		im.requireAll(p.at, p.a, p.b)
	}
	if !im.standing(p.at, mandatory, p.a, p.b) {
		return
	}
	switch a, b := p.a.unit(), p.b.unit(); {
	case a == b:
		im.colocatedInGroup(p)
	case p.b.role != "" && p.b.resource.shape != promotable:
		im.unsupported(p.at, p.score, p.a, "fix the constraint", "%s is not promotable, and has no role %s", p.b.id, p.b.role)
	case mandatory && !a.meets(b):
		im.lose(p.at, []end{p.a}, "give them a common possible owner", "no node may run both %s and %s", p.a.id, p.b.id)
	case p.a.onOneNode():
		im.follow(p)
	case mandatory && p.a.role == "" && !p.b.onOneNode():
		a.restrict(b)
		im.alter(p.at, "", "the instances of %s run only on nodes that may run %s, but also where %s has failed", p.a.id, p.b.id, p.b.id)
	default:
		im.unsupported(p.at, p.score, p.a, "set possibleOwners of its resources", "the instances of clone %s cannot follow %s", p.a.id, p.b.id)
	}
}

// colocatedInGroup reports a colocation of two resources of one ResourceGroup.
func (im *importer) colocatedInGroup(p pair) {
	switch group := p.a.unit().name; {
	case p.a.onOneNode() && p.b.onOneNode(), p.a.everywhere() && p.b.everywhere():
		im.report.add(Note, p.at, "", "%s and %s (score %s) are in one ResourceGroup, %s: they start and fail over together", p.a.id, p.b.id, scoreText(p.score), group)
	case p.a.onOneNode() && p.b.role == "":
		im.omit(Note, p.at, "", "%s runs with the promoted instance of %s, because both are in ResourceGroup %s", p.a.id, p.b.id, group)
	default:
		im.unsupported(p.at, p.score, p.a, "", "%s cannot be colocated with %s in these roles", p.a.id, p.b.id)
	}
}

// follow gives the group of one resource an affinity with the group of another.
func (im *importer) follow(p pair) {
	a, b := p.a.unit(), p.b.unit()
	affinity := v1alpha1.GroupAffinity{Group: b.name, Policy: v1alpha1.AffinityPreferred}
	if p.b.resource.shape == promotable && p.b.role != rolePromoted {
		affinity.With = v1alpha1.AffinityWithInstance
	}
	if p.b.role == roleUnpromoted { // with an instance, and apart from the promoted one
		im.separate(separation{p.at, []end{p.a, {id: p.b.id, resource: p.b.resource, role: rolePromoted}}, -p.score})
	}
	if p.score == infinity {
		affinity.Policy = v1alpha1.AffinityRequired
	}
	a.links = append(a.links, link{at: p.at, restricted: p.a, to: b, affinity: &affinity, score: p.score})
}

// addAffinity applies a link that closes no cycle.
func (im *importer) addAffinity(u *unit, l link) {
	i := slices.IndexFunc(u.affinity, func(a v1alpha1.GroupAffinity) bool { return a.Group == l.affinity.Group })
	switch {
	case i >= 0 && u.affinity[i] != *l.affinity, i < 0 && len(u.affinity) == maxDependencies:
		im.unsupported(l.at, l.score, l.restricted, "remove other colocations",
			"group %s already has a different affinity with %s, or %d affinities", u.name, l.to.name, maxDependencies)
		return
	case i < 0:
		u.affinity = append(u.affinity, *l.affinity)
	}
	if l.score == infinity {
		im.report.add(Changed, l.at, "", "group %s has a required affinity with %s: if %s cannot follow, it keeps running where it is", u.name, l.to.name, l.restricted.id)
	} else {
		im.report.add(Changed, l.at, "", "the score %d became a preferred affinity of group %s with %s, which ranks above preferredOwners", l.score, u.name, l.to.name)
	}
}
