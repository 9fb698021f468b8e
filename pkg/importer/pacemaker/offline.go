package pacemaker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// requirement says that a primitive can run only while one of some others does.
type requirement struct {
	dependent *primitive
	at        *element
	// alternatives counts the providers that are not known to be unavailable.
	alternatives int
}

// require records that the dependent needs at least one of the providers.
func (im *importer) require(at *element, dependent *primitive, providers ...*primitive) {
	r := &requirement{dependent: dependent, at: at, alternatives: len(providers)}
	for _, p := range providers {
		im.requirements[p] = append(im.requirements[p], r)
	}
}

// requireAll records that one end of a mandatory constraint needs all of the other.
func (im *importer) requireAll(at *element, dependent, provider end) {
	for _, head := range dependent.heads() {
		for _, tail := range provider.tails() {
			im.require(at, head, tail)
		}
	}
}

// hold is the reason for which the import keeps a primitive Offline.
type hold struct {
	primitive *primitive
	at        *element
	why       string
	// follows is the held primitive of the same group that causes this hold, if any.
	follows *primitive
}

// hold keeps a primitive Offline. It is reported later, when it is known whether the primitive is imported at all.
func (im *importer) hold(p *primitive, at *element, why string, args ...any) {
	p.held = true
	im.holds = append(im.holds, hold{primitive: p, at: at, why: fmt.Sprintf(why, args...)})
}

// holdDependent keeps a primitive Offline because its provider will not run.
func (im *importer) holdDependent(r *requirement, provider *primitive) {
	im.hold(r.dependent, r.at, "it needs %s, which %s", provider.id, provider.unavailable())
	if provider.imported() && !provider.stopped && provider.parent.unit == r.dependent.parent.unit {
		im.holds[len(im.holds)-1].follows = provider
	}
}

// unavailable says why a primitive will not run, or returns "".
func (p *primitive) unavailable() string {
	switch {
	case p.fate == dropped:
		return "is not imported"
	case p.fate == connection:
		return "became a Node"
	case p.stopped:
		return "is stopped"
	case p.held:
		return "is Offline"
	}
	return ""
}

// readTargetRoles finds the primitives that the CIB wants stopped.
func (im *importer) readTargetRoles() {
	all := im.c.properties.takeBool("stop-all-resources", false)
	if all {
		im.tell(Changed, im.c.properties.find("stop-all-resources"), "set desiredState of each group to Online", "every group is Offline")
	}
	for p := range im.c.primitives() {
		p.stopped = p.stopped || all && p.class != classStonith && p.spec() != "ocf:pacemaker:remote"
		role := p.meta.find("target-role")
		switch {
		case role == nil:
		case strings.EqualFold(role.value, "Stopped"):
			p.stopped = true
			im.tell(Note, role, "", "%s is not started", p.id)
		case strings.EqualFold(role.value, roleStarted), roleOf(role.value) == rolePromoted:
			role.used = true
		case roleOf(role.value) == roleUnpromoted && p.parent.shape == promotable:
			im.hold(p, role.at, "Quorate cannot run its instances without promoting one (%s)", role)
			im.record(p.at, true)
		}
	}
}

// requireMembers records what the members of groups, and folded primitives, need.
func (im *importer) requireMembers() {
	for _, r := range im.c.resources {
		for i, p := range r.primitives {
			if i > 0 && (r.ordered || r.collocated) {
				im.require(r.at, p, r.primitives[i-1])
			}
			if p.fate == folded {
				im.require(p.at, p, p.into)
				im.require(p.at, p.into, p)
			}
			for _, set := range slices.Concat(p.conditional, p.startRules) {
				im.hold(p, set, "its parameters, or whether it starts, depend on the rule in %s", set.id())
				if p.imported() {
					im.record(p.at, true)
				}
			}
		}
	}
}

// spreadOffline keeps everything Offline that needs, directly or not, something that will not run.
func (im *importer) spreadOffline() {
	im.requireMembers()
	queue := slices.DeleteFunc(slices.Collect(im.c.primitives()), func(p *primitive) bool { return p.unavailable() == "" })
	for i := 0; i < len(queue); i++ {
		provider := queue[i]
		for _, r := range im.requirements[provider] {
			if r.alternatives--; r.alternatives > 0 || r.dependent.unavailable() != "" && (provider.into == r.dependent || r.dependent.into == provider) {
				continue
			}
			if r.dependent.unavailable() == "" {
				queue = append(queue, r.dependent)
			}
			im.holdDependent(r, provider)
		}
	}
	im.reportHolds()
}

// runs reports whether a primitive became a Resource that is to be Online.
func (p *primitive) runs() bool { return p.fate == kept && p.unavailable() == "" }

// reportHolds makes a Todo of each hold that needs an action of its own. makeGroup sets desiredState on the group if nothing in it
// runs, and otherwise on the Resources.
func (im *importer) reportHolds() {
	online := map[*unit]bool{}
	for _, u := range im.units {
		online[u] = slices.ContainsFunc(u.primitives(), (*primitive).runs)
	}
	const what, do = "%s is imported Offline: %s", "resolve that, then set desiredState to Online on "
	for _, h := range im.holds {
		switch p, u := h.primitive, h.primitive.parent.unit; {
		case !p.imported():
		case h.follows != nil && h.follows == p.into:
			im.report.add(Note, h.at, "", what, p.id, "it is part of Resource "+p.into.made.Name)
		case online[u]:
			im.report.add(Todo, h.at, do+"Resource "+cmp.Or(p.into, p).made.Name, what, p.id, h.why)
		case h.follows != nil:
			im.report.add(Note, h.at, "", what, p.id, h.why)
		default:
			im.report.add(Todo, h.at, do+"ResourceGroup "+u.name, what, p.id, h.why)
		}
	}
}
