package pacemaker

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/manual"
)

// shape says on how many nodes a resource runs.
type shape int

const (
	single     shape = iota // on one node
	balanced                // on every eligible node
	promotable              // on every eligible node, and promoted on one
)

// parentOptions are the meta-attributes that configure a group or clone itself. Its members inherit them without effect.
var parentOptions = []string{
	"ordered", "collocated", "clone-max", "clone-node-max", "clone-min", "globally-unique", "interleave", "notify",
	"promotable", "promoted-max", "promoted-node-max", "master-max", "master-node-max",
}

// classify decides the shape of each resource, and drops those whose shape Quorate does not have.
func (im *importer) classify() {
	im.splitClones()
	for _, r := range im.c.resources {
		var do, why string
		switch r.kind {
		case kindBundle:
			do, why = "write a resource of type Container ("+manual.URL+"resources/containers.md), or run the container with its own supervisor",
				"Quorate has no equivalent of bundle "+r.id
			im.record(r.at, false)
		case kindClone:
			if r.clone == nil {
				do, why = r.classifyClone()
			}
		default:
		}
		for _, p := range r.primitives {
			switch n := im.c.node(p.id); {
			case p.class == classStonith:
				p.fate = fencer
			case n != nil && n.connection == r:
				p.fate = connection
			case why != "":
				im.drop(p, do, "%s: %s", p.id, why)
			case p.isPing():
				p.fate, im.pings[cmp.Or(p.params.value("name"), "pingd")] = prober, p
			case r.shape == promotable && r.unique():
				im.holdUnnumbered(p)
			}
		}
	}
}

// classifyClone sets the shape of a clone, or says why it has no equivalent.
func (r *resource) classifyClone() (do, why string) {
	instances, limited := r.number("clone-max")
	for _, p := range r.primitives {
		p.stopped = limited && instances == 0
	}
	r.shape = balanced
	if r.options.takeBool("promotable", false) || r.at.name == "master" {
		r.shape = promotable
	} else if limited && instances == 1 {
		r.shape = single
	}
	promoted, ok := r.number("promoted-max")
	if !ok {
		promoted, ok = r.number("master-max")
	}
	switch {
	case r.unique() && !r.sharesAddress() && (r.shape != promotable || r.perNode() != 1):
		return "create one ResourceGroup for each instance", "the instances of clone " + r.id + " differ from each other (globally-unique)"
	case r.shape == promotable && ok && promoted != 1:
		return "", "clone " + r.id + " promotes " + strconv.Itoa(promoted) + " instances, and Quorate promotes exactly one"
	}
	return "", ""
}

// sharesAddress says that the instances of a clone answer an address together, which is all that they differ in.
func (r *resource) sharesAddress() bool {
	return r.shape == balanced && truth(r.options.value("globally-unique"), false) &&
		!slices.ContainsFunc(r.primitives, func(p *primitive) bool {
			return !p.is("IPaddr2") || p.hasAddressRange()
		})
}

func (r *resource) number(name string) (int, bool) {
	n, err := strconv.Atoi(strings.TrimSpace(r.options.value(name)))
	return n, err == nil && n >= 0
}

// settleParent accounts for the options of an imported group or clone. The sweep reports those that it does not use.
func (im *importer) settleParent(r *resource) {
	if len(r.members) > 0 && !r.collocated {
		im.alter(r.at, "split it into several ResourceGroups if its members must be able to run apart",
			"group %s does not colocate its members: a ResourceGroup always does", r.id)
	}
	if r.kind == kindClone {
		im.cloneOptions(r)
	}
	for _, list := range []nvs{r.options, r.members} {
		for i := range list {
			if pair := &list[i]; pair.used {
				pair.consume()
			} else if slices.Contains(parentOptions, pair.name) {
				im.settle(list[i:i+1], "option of a group or clone")
			}
		}
	}
}

func (im *importer) cloneOptions(r *resource) {
	o := r.options
	o.accept("ordered", false)
	o.accept("interleave", false)
	o.accept("notify", r.shape == promotable)
	if r.clone != nil {
		im.instanceOptions(r)
		return
	}
	o.accept("globally-unique", r.sharesAddress())
	for _, name := range []string{"clone-node-max", "promoted-max", "promoted-node-max", "master-max", "master-node-max"} {
		if n, _ := r.number(name); n == 1 {
			o.take(name)
		}
	}
	if truth(o.value("interleave"), false) {
		im.tell(Note, o.find("interleave"), "", "Quorate orders the instances on one node only within a ResourceGroup")
	}
	instances, ok := r.number("clone-max")
	if !ok {
		return
	}
	switch limit, nodes := o.find("clone-max"), len(r.unit.allowed(im.c.nodes)); {
	case instances == 0:
		im.tell(Changed, limit, "", "clone %s is imported Offline; it runs on all eligible nodes once it is Online", r.id)
	case r.shape == single:
		im.tell(Note, limit, "", "clone %s runs on one node, in a group of mode Failover", r.id)
	case instances < nodes:
		im.tell(Changed, limit, "set possibleOwners of its resources to the nodes that should run it",
			"clone %s runs on all %d eligible nodes: Quorate cannot limit the number of instances", r.id, nodes)
		for _, p := range r.primitives {
			if p.imported() {
				im.record(p.at, true)
			}
		}
	default:
		im.tell(Note, limit, "", "clone %s runs on every eligible node, including nodes that you add later", r.id)
	}
}
