package pacemaker

import (
	"slices"
	"strings"
)

// Roles in constraints.
const (
	roleStarted    = "Started"
	rolePromoted   = "Promoted"
	roleUnpromoted = "Unpromoted"
)

// maxPairs bounds the pairs of resources that one constraint may relate.
const maxPairs = 10_000

// end is a resource as a constraint names it: a top-level resource, or one of its members.
type end struct {
	id       string
	resource *resource
	member   *primitive // nil for the whole resource
	// role is rolePromoted, roleUnpromoted, or empty for any.
	role string
	// oneOf is the number of instances, if the constraint names a split clone and this is one of them.
	oneOf int
}

func (e end) primitives() []*primitive {
	if e.member != nil {
		return []*primitive{e.member}
	}
	return e.resource.primitives
}

// heads are the primitives that start first.
func (e end) heads() []*primitive {
	if all := e.primitives(); e.resource.ordered {
		return all[:1]
	}
	return e.primitives()
}

// tails are the primitives that start last.
func (e end) tails() []*primitive {
	if all := e.primitives(); e.resource.ordered {
		return all[len(all)-1:]
	}
	return e.primitives()
}

func (e end) unit() *unit { return e.resource.unit }

func (e end) imported() bool { return slices.ContainsFunc(e.primitives(), (*primitive).imported) }

func (e end) isFencer() bool {
	return !slices.ContainsFunc(e.primitives(), func(p *primitive) bool { return p.class != classStonith })
}

// roleOf returns the current name of a role, and "" for Started and for an invalid one.
func roleOf(text string) string {
	switch strings.ToLower(text) {
	case "promoted", "master":
		return rolePromoted
	case "unpromoted", "slave":
		return roleUnpromoted
	}
	return ""
}

// takeRole consumes a valid role.
func (e *element) takeRole(name string) string {
	return roleOf(e.takeOneOf(name, roleStarted, rolePromoted, roleUnpromoted, "Master", "Slave"))
}

// expand resolves a name in a constraint. A tag stands for the resources that it lists, and a template for those that use it.
func (im *importer) expand(constraint *element, ref, role string) []end {
	refs := []string{ref}
	if tag := im.c.byID[ref]; tag != nil && tag.name == "tag" {
		tag.known, refs = true, nil
		for _, e := range tag.all("obj_ref") {
			refs = append(refs, e.take("id"))
		}
	}
	var ends []end
	for _, id := range refs {
		clone, _, _ := strings.Cut(id, ":") // an instance of a clone
		if e, ok := im.c.ends[id]; ok {
			ends = append(ends, e)
		} else if e, ok := im.c.ends[clone]; ok {
			ends = append(ends, e)
		} else if t := im.c.byID[id]; t != nil && t.name == "template" {
			ends = append(ends, im.c.users[id]...)
		} else {
			im.lose(constraint, nil, "fix or remove the constraint", "the constraint refers to %q, which is not a resource", id)
		}
	}
	if len(ends) == 0 && !im.quoted[constraint] {
		im.omit(Note, constraint, "", "%s stands for no resource", ref)
	}
	ends = instances(ends)
	for i := range ends {
		ends[i].role = role
	}
	return ends
}

// members resolves the resources of a resource_set.
func (im *importer) members(constraint, set *element, role string) []end {
	var ends []end
	for _, ref := range set.all("resource_ref") {
		ends = append(ends, im.expand(constraint, ref.take("id"), role)...)
	}
	return ends
}

// cross calls relate for every pair of a restricted resource and another one.
func (im *importer) cross(e *element, restricted, others []end, relate func(restricted, other end)) {
	if len(restricted)*len(others) > maxPairs {
		im.lose(e, restricted, "split the constraint", "the constraint relates more than %d pairs of resources", maxPairs)
		return
	}
	for _, a := range restricted {
		for _, b := range others {
			relate(a, b)
		}
	}
}

// standing reports whether all ends of a constraint are in ResourceGroups. If not, it reports the constraint.
func (im *importer) standing(e *element, mandatory bool, ends ...end) bool {
	for _, one := range ends {
		switch {
		case one.imported():
			continue
		case one.isFencer():
			im.omit(Changed, e, "", "%s is a fencing device, which Quorate neither starts nor places: the constraint has no effect on it", one.id)
		case one.primitives()[0].fate == prober && !strings.HasPrefix(e.get("score"), "-"):
			im.omit(Changed, e, "", "%s became gateways, which every node probes at all times: the constraint has no effect", one.id)
		case mandatory:
			im.lose(e, nil, "", "the constraint refers to %s, which is not imported as a Resource", one.id)
		default:
			im.omit(NotImported, e, "", "the constraint refers to %s, which is not imported as a Resource", one.id)
		}
		return false
	}
	return true
}
