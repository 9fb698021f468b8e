package pacemaker

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/manual"
)

// Actions in order constraints.
const (
	actionStart   = "start"
	actionPromote = "promote"
	actionStop    = "stop"
	actionDemote  = "demote"
)

// inverse maps the actions that end a role to those that begin it.
var inverse = map[string]string{actionStop: actionStart, actionDemote: actionPromote}

// step is one side of an order constraint.
type step struct {
	ends   []end
	action string
	// any says that one of the resources is enough.
	any bool
}

func (e *element) takeAction(name, otherwise string) string {
	return cmp.Or(e.takeOneOf(name, actionStart, actionPromote, actionStop, actionDemote), otherwise)
}

// orders carries over the order within groups, and the order constraints.
func (im *importer) orders() {
	for _, r := range im.c.resources {
		for i := 1; r.ordered && i < len(r.primitives); i++ {
			r.primitives[i].needs = append(r.primitives[i].needs, need{r.at, r.primitives[i-1 : i]})
		}
		if r.shape == promotable && r.ordered && len(r.primitives) > 1 && r.unit.main != nil {
			im.alter(r.at, "", "the members of %s are promoted in order, but their instances start in any order", r.id)
		}
	}
	var last []*element // stopOrder needs the other orders
	for _, e := range im.c.constraintsOf("rsc_order") {
		if strings.EqualFold(e.get("first-action"), actionDemote) && !truth(e.get("symmetrical"), true) {
			last = append(last, e)
		} else {
			im.order(e)
		}
	}
	for _, e := range last {
		im.order(e)
	}
}

func (im *importer) order(e *element) {
	kind := e.takeOneOf("kind", "Mandatory", "Optional", "Serialize")
	if score, ok := parseScore(e.get("score")); ok && kind == "" && score == 0 {
		kind = "Optional"
	} else if score == infinity {
		e.take("score")
	}
	sets := e.all("resource_set")
	if slices.ContainsFunc(sets, func(set *element) bool { return set.get("kind") == "Mandatory" }) {
		kind = "Mandatory"
	}
	switch kind {
	case "Optional":
		im.omit(NotImported, e, "nothing, unless the order matters: then add dependsOn",
			"optional ordering, which applies only when both resources start together, is not supported")
		return
	case "Serialize":
		im.omit(NotImported, e, "nothing, unless the resources must never start at the same time", "serialized ordering is not supported")
		return
	}
	if len(sets) > 0 {
		im.orderedSets(e, sets)
		return
	}
	first := step{ends: im.expand(e, e.take("first"), ""), action: e.takeAction("first-action", actionStart)}
	then := step{ends: im.expand(e, e.take("then"), ""), action: e.takeAction("then-action", first.action)}
	if first.any = !truth(e.get("require-all"), true); first.any {
		im.report.add(Note, e, "", "require-all=%s: one online instance or resource is enough", e.take("require-all"))
	}
	im.orderSteps(e, first, then)
}

func (im *importer) orderedSets(e *element, sets []*element) {
	if im.instancesInSets(e, sets) {
		return
	}
	var before step
	for _, set := range sets {
		members, action := im.members(e, set, ""), set.takeAction("action", actionStart)
		heads, tails := members, members
		all := set.takeFlag("require-all")
		if set.takeFlag("sequential") && len(members) > 0 {
			chain(members, false, func(then, first end) {
				im.orderSteps(e, step{ends: []end{first}, action: action}, step{ends: []end{then}, action: action})
			})
			if heads = members[:1]; all {
				tails = members[len(members)-1:]
			}
		}
		if len(before.ends) > 0 {
			im.orderSteps(e, before, step{ends: heads, action: action})
		}
		before = step{ends: tails, action: action, any: !all}
	}
	im.cite(e)
}

// orderSteps carries over that one step comes before another.
func (im *importer) orderSteps(e *element, first, then step) {
	symmetrical := e.takeFlag("symmetrical")
	if symmetrical && inverse[first.action] != "" && inverse[then.action] != "" {
		first, then = step{ends: then.ends, action: inverse[then.action]}, step{ends: first.ends, action: inverse[first.action]}
	}
	if inverse[first.action] != "" || inverse[then.action] != "" {
		im.stopOrder(e, first, then)
		return
	}
	if !symmetrical {
		im.report.add(Changed, e, "", "the constraint orders only starts: Quorate also stops in the reverse order")
	}
	if first.any && len(first.ends) > 1 {
		for _, dependent := range then.ends {
			im.afterAny(e, dependent, first.ends)
		}
		return
	}
	im.cross(e, then.ends, first.ends, func(dependent, provider end) {
		switch {
		case dependent.pairable(provider) && dependent.resource.index != provider.resource.index:
			return
		case provider.oneOf > 0:
			im.alter(e, "remove the dependencies that it can do without", "%s waits for %s, even if another instance of that clone runs", dependent.id, provider.id)
		}
		im.requireAll(e, dependent, provider)
		if im.standing(e, true, dependent, provider) && im.orderable(e, dependent, then.action, provider, first.action) {
			im.after(e, dependent, provider)
		}
	})
}

// stopOrder handles an order with a stop or a demotion that is not the reverse of a start order. Only one is carried over: that the
// address of a promoted instance stops after the demotion. Stopping it earlier cannot leave it on an unpromoted instance.
func (im *importer) stopOrder(e *element, first, then step) {
	if first.action != actionDemote || then.action != actionStop || len(first.ends) != 1 || len(then.ends) != 1 || !then.ends[0].isAddressOf(first.ends[0]) {
		im.lose(e, then.ends, "if the reverse of the start order is safe for these resources, remove the constraint and import again",
			"%s before %s: Quorate orders only starts and promotions and, in reverse, stops", first.action, then.action)
		return
	}
	im.alter(e, "replicate from the hosts' own addresses: for PostgreSQL, list the hosts in primary_conninfo, not the virtual IP, "+
		"or the standbys miss the end of the log in a switchover ("+manual.URL+"resources/ocf-agents.md)",
		"%s runs only with the promoted instance of %s, and stops before the demotion, not after it", then.ends[0].id, first.ends[0].id)
}

// isAddressOf reports whether e consists of addresses that start after the promotion of a clone in their own ResourceGroup.
func (e end) isAddressOf(clone end) bool {
	other := func(p *primitive) bool { return p.made == nil || p.made.Spec.IPAddress == nil }
	independent := func(p *primitive) bool {
		return !slices.ContainsFunc(p.needs, func(n need) bool { return slices.Equal(n.anyOf, clone.tails()) })
	}
	return clone.resource.shape == promotable && !slices.ContainsFunc(e.primitives(), other) && !slices.ContainsFunc(e.heads(), independent)
}

// orderable reports whether a dependency can express the order of two actions, and reports the constraint if not.
func (im *importer) orderable(e *element, then end, thenAction string, first end, firstAction string) bool {
	instances, _ := first.resource.number("clone-min")
	switch {
	case firstAction == actionPromote && first.resource.shape != promotable, thenAction == actionPromote && then.resource.shape != promotable:
		im.lose(e, []end{then}, "fix the constraint", "the constraint orders the promotion of a resource that is not promotable")
	case thenAction == actionStart && then.resource.shape == promotable:
		im.lose(e, []end{then}, "add dependsOn if it is enough that the promotion waits",
			"the instances of %s cannot wait for %s: dependsOn delays only the promotion", then.id, first.id)
	case instances > 1:
		im.lose(e, []end{then}, "add dependsOn if one instance is enough", "%s waits for %d instances of %s (clone-min)", then.id, instances, first.id)
	case firstAction == actionStart && first.resource.shape == promotable:
		im.report.add(Changed, e, "", "%s waits until %s is promoted, not only started", then.id, first.id)
		return true
	default:
		return true
	}
	return false
}

// after makes one resource depend on another: directly within a ResourceGroup, and otherwise through their groups.
func (im *importer) after(e *element, then, first end) {
	u := then.unit()
	if u != first.unit() {
		u.links = append(u.links, link{at: e, restricted: then, to: first.unit()})
		if u.balanced && first.unit().balanced && truth(then.resource.options.value("interleave"), false) {
			im.alter(e, "put both into one ResourceGroup if the instance on the same node must start first",
				"an instance of %s waits for an instance of %s on any node, not on its own (interleave)", then.id, first.id)
		}
		return
	}
	for _, head := range then.heads() {
		for _, tail := range first.tails() {
			head.needs = append(head.needs, need{e, []*primitive{tail}})
		}
	}
}

// afterAny makes a resource depend on any one of several, which is possible only within a ResourceGroup.
func (im *importer) afterAny(e *element, then end, alternatives []end) {
	var tails []*primitive
	possible := len(alternatives) <= maxDependencies && then.resource.shape != promotable
	for _, first := range alternatives {
		tails = append(tails, first.tails()...)
		possible = possible && first.unit() == then.unit() && len(first.tails()) == 1 && first.tails()[0].fate == kept
	}
	switch {
	case !im.standing(e, true, then):
	case !possible:
		im.lose(e, []end{then}, "make it depend on one of them, or put all into one ResourceGroup",
			"%s needs one of several resources outside its group (require-all=false): a group requires all of its dependencies", then.id)
	default:
		for _, head := range then.heads() {
			im.require(e, head, tails...)
			head.needs = append(head.needs, need{e, tails})
		}
	}
}
