package pacemaker

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// meaningless are the attributes that the report may omit, because they do not change what a cluster does.
var meaningless = []string{"id", "description"}

// references are the elements whose id names another element.
var references = []string{"resource_ref", "obj_ref", "role", "role_ref"}

// containers are the elements that only hold others.
var containers = []string{"instance_attributes", "meta_attributes", "operations"}

func (e *element) matters(a *attribute) bool {
	return !slices.Contains(meaningless, a.name) || a.name == "id" && slices.Contains(references, e.name)
}

// sweep reports every element and attribute that was neither carried over nor reported. It runs last.
func (im *importer) sweep(e *element) {
	if !e.known {
		im.report.add(NotImported, e, "", "%s is not carried over", quote(e))
		return
	}
	var left []string
	for i := range e.attrs {
		if a := &e.attrs[i]; !a.consumed && e.matters(a) {
			left = append(left, e.show(a))
		}
	}
	switch {
	case len(left) == 0:
	case e.name == "nvpair" && !e.consumed("name"):
		im.report.add(NotImported, e, "", "%s is not carried over: it is overridden, or applies to no imported resource", quote(e))
	default:
		im.report.add(NotImported, e, "", "not carried over: %s", strings.Join(left, " "))
	}
	for _, c := range e.children {
		im.sweep(c)
	}
}

func (e *element) consumed(name string) bool {
	a := e.attribute(name)
	return a != nil && a.consumed
}

// quote returns an element with all that is in it as one line, without secrets, and consumes it. The caller must report the text.
func quote(e *element) string {
	e.known = true
	var parts []string
	pair := e.name == "nvpair" && e.get("name") != ""
	for i := range e.attrs {
		a := &e.attrs[i]
		if a.consumed = true; e.matters(a) && (!pair || a.name != "name" && a.name != "value") {
			parts = append(parts, e.show(a))
		}
	}
	for _, c := range e.children {
		parts = append(parts, quote(c))
	}
	name := e.name
	switch {
	case pair:
		name = setting(e.get("name"), e.get("value"))
	case slices.Contains(containers, e.name) && len(parts) > 0:
		return strings.Join(parts, " ")
	}
	if len(parts) == 0 {
		return name
	}
	return name + "(" + strings.Join(parts, " ") + ")"
}

func (e *element) show(a *attribute) string {
	// An alert's recipient is often a URL with a token in it.
	if (a.name == "value" || a.name == textAttribute) && (e.name == "recipient" || isHidden(cmp.Or(e.get("name"), e.get("attribute"), e.name), a.value)) {
		return a.name + "=" + hidden
	}
	return setting(a.name, a.value)
}

// setting formats a name and a value for the report.
func setting(name, value string) string {
	if isHidden(name, value) {
		return plain(name) + "=" + hidden
	}
	return plain(name) + "=" + plain(value)
}

func plain(s string) string {
	if quoted := strconv.Quote(s); s == "" || strings.Contains(s, " ") || len(quoted) != len(s)+2 {
		return quoted
	}
	return s
}

// tell reports a setting with its value, which counts as carrying it over.
func (im *importer) tell(severity Severity, pair *nv, do, what string, args ...any) {
	pair.used = true
	im.report.add(severity, pair.at, do, "%s: %s", pair, fmt.Sprintf(what, args...))
}

// settle consumes the settings of an imported object, and reports those that nothing has used. Objects can share a setting through a
// template, a parent or a reference, so each object is settled separately.
func (im *importer) settle(list nvs, what string) {
	for i := range list {
		pair := &list[i]
		if pair.consume(); !pair.used {
			im.tell(NotImported, pair, "", "this %s is not carried over", what)
		}
	}
}

// record adds an element to Result.Losses, once.
func (im *importer) record(e *element, partial bool) {
	if at, ok := im.losses[e]; ok {
		im.result.Losses[at].Partial = im.result.Losses[at].Partial && partial
		return
	}
	im.losses[e] = len(im.result.Losses)
	im.result.Losses = append(im.result.Losses, Loss{Element: e.name, ID: e.id(), Partial: partial})
}

// omit reports that an element is not imported, and lists everything in it, including the values that were already read.
func (im *importer) omit(severity Severity, e *element, do, why string, args ...any) {
	im.report.add(severity, e, do, why, args...)
	im.cite(e)
}

// cite lists everything in an element, once.
func (im *importer) cite(e *element) {
	if !im.quoted[e] {
		im.quoted[e] = true
		im.report.add(Note, e, "", "in the CIB: %s", quote(e))
	}
}

// drop gives up a primitive. Everything that needs it is imported Offline.
func (im *importer) drop(p *primitive, do, why string, args ...any) {
	p.fate = dropped
	im.omit(NotImported, p.at, do, why, args...)
	if p.class != classStonith {
		im.record(p.at, false)
	}
}

// settleDropped lists the groups, clones and bundles of which no member is imported as a Resource.
func (im *importer) settleDropped() {
	for _, r := range im.c.resources {
		if r.kind != kindPrimitive && !(end{resource: r}).imported() {
			im.cite(r.at)
		}
	}
}

// lose gives up a mandatory constraint, and keeps the resources that it restricts Offline.
func (im *importer) lose(e *element, restricted []end, do, why string, args ...any) {
	im.omit(NotImported, e, do, why, args...)
	im.record(e, false)
	for _, r := range restricted {
		for _, p := range r.heads() {
			im.hold(p, e, "the mandatory constraint %s is not imported", e.id())
		}
	}
}

// alter reports a resource or a mandatory constraint that is imported with a different meaning.
func (im *importer) alter(e *element, do, what string, args ...any) {
	im.report.add(Changed, e, do, what, args...)
	im.record(e, true)
}
