package pacemaker

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
)

// maxDependencies is the bound of dependsOn, of groups and of resources, and of affinity.
const maxDependencies = 16

// need says that one of some primitives of the same unit starts first.
type need struct {
	at    *element
	anyOf []*primitive
}

// link is a dependency of one unit on another, or an affinity with it.
type link struct {
	at         *element
	restricted end
	to         *unit
	affinity   *v1alpha1.GroupAffinity // nil for a dependency
	score      int
}

// waits reports whether the link makes its unit wait for the other, so that it must not be part of a cycle.
func (l *link) waits() bool {
	return l.affinity == nil || l.affinity.Policy == v1alpha1.AffinityRequired && l.affinity.With != v1alpha1.AffinityWithInstance
}

// walker visits a graph depth first, and so finds its cycles in linear time.
type walker[N comparable] struct {
	open  map[N]bool
	visit func(N)
}

// acyclic visits a vertex once, and reports false if the edge to it closes a cycle.
func (w *walker[N]) acyclic(to N) bool {
	if open, seen := w.open[to]; seen {
		return !open
	}
	w.open[to] = true
	w.visit(to)
	w.open[to] = false
	return true
}

// linkUnits turns the links into dependencies and affinities of groups.
func (im *importer) linkUnits() {
	w := &walker[*unit]{open: map[*unit]bool{}}
	w.visit = func(u *unit) {
		slices.SortStableFunc(u.links, func(a, b link) int { return cmp.Compare(b.score, a.score) }) // mandatory affinities win
		for _, l := range u.links {
			switch {
			case l.waits() && !w.acyclic(l.to):
				im.lose(l.at, []end{l.restricted}, "decide which of them comes first", "groups %s and %s would wait for each other", u.name, l.to.name)
			case l.affinity != nil:
				im.addAffinity(u, l)
			default:
				im.addDependency(u, l)
			}
		}
	}
	for _, u := range im.units {
		w.acyclic(u)
	}
}

func (im *importer) addDependency(u *unit, l link) {
	if !im.dependOnGroup(u, l.to.name, l.at, l.restricted) {
		return
	}
	im.report.add(Changed, l.at, "", "the order of %s became a dependency of the whole group %s on group %s, whose restart or failover does not restart it",
		l.restricted.id, u.name, l.to.name)
}

func (im *importer) dependOnGroup(u *unit, name string, at *element, restricted end) bool {
	switch {
	case slices.Contains(u.dependsOn, name):
	case len(u.dependsOn) == maxDependencies:
		im.lose(at, []end{restricted}, "make it depend on one group that depends on the others",
			"group %s would depend on more than %d groups", u.name, maxDependencies)
		return false
	default:
		u.dependsOn = append(u.dependsOn, name)
	}
	return true
}

// linkResources turns the needs of primitives into dependencies of Resources.
func (im *importer) linkResources() {
	w := &walker[*primitive]{open: map[*primitive]bool{}}
	w.visit = func(p *primitive) {
		for _, n := range p.resolvedNeeds() {
			var names []string
			for _, provider := range n.anyOf {
				if w.acyclic(provider) {
					names = append(names, provider.made.Name)
				} else {
					im.loseNeed(p, n, "decide which of them comes first", "%s after %s would create a dependency cycle", p.id, provider.id)
				}
			}
			slices.Sort(names)
			switch spec, names := &p.made.Spec, slices.Compact(names); {
			case len(names) == 0:
			case len(spec.DependsOn) == maxDependencies:
				im.loseNeed(p, n, "make it depend on one resource that depends on the others", "%s would depend on more than %d resources", p.id, maxDependencies)
			case len(names) == 1:
				spec.DependsOn = append(spec.DependsOn, v1alpha1.Dependency{Name: names[0]})
			default:
				spec.DependsOn = append(spec.DependsOn, v1alpha1.Dependency{AnyOf: names})
			}
		}
	}
	for p := range im.c.primitives() {
		if p.fate == kept {
			w.acyclic(p)
		}
	}
}

func (im *importer) loseNeed(p *primitive, n need, do, why string, args ...any) {
	im.lose(n.at, []end{{resource: p.parent, member: p}}, do, why, args...)
}

// resolvedNeeds are the needs of a primitive among those that became Resources. In place of any other, it needs what that one needs.
func (p *primitive) resolvedNeeds() []need {
	if p.isShare() {
		return shareNeeds(p)
	}
	var resolved []need
	seen := map[*primitive]bool{p: true}
	for queue := slices.Clone(p.needs); len(queue) > 0; queue = queue[1:] {
		n := queue[0]
		switch provider := n.anyOf[0]; {
		case len(n.anyOf) > 1, provider == p && n.at.name == "rsc_order" && len(seen) == 1:
			resolved = append(resolved, n)
		case seen[provider]:
		case provider.fate == kept && !provider.isShare():
			seen[provider], resolved = true, append(resolved, n)
		default:
			if seen[provider] = true; provider.fate == folded && !provider.into.isShare() {
				queue = append(queue, need{n.at, []*primitive{provider.into}})
			}
			queue = append(queue, provider.needs...)
		}
	}
	return resolved
}
