package pacemaker

import (
	"strings"

	"github.com/quorate/quorate/internal/importer/naming"
)

// maxName is the longest name of an object: a DNS label.
const maxName = naming.MaxName

func label(id string) string { return naming.Label(id) }

// className makes the name of an anti-affinity class of an id: what labels may have, and upper case, dots and underscores.
func className(id string) string {
	kept := strings.Map(func(r rune) rune {
		switch {
		case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9', r == '-', r == '_', r == '.':
			return r
		}
		return '-'
	}, id)
	if len(kept) > maxName {
		kept = kept[len(kept)-maxName:]
	}
	if kept = strings.Trim(kept, "-_."); kept == "" {
		return "apart"
	}
	return kept
}

// names gives each id of one kind of object a name of its own.
type names struct {
	kind  string
	byID  map[string]string
	taken naming.Set
}

func newNames(kind string) *names {
	return &names{kind: kind, byID: map[string]string{}}
}

// of returns the name for an id, always the same. A name that differs from the id is reported.
func (n *names) of(report *reporter, e *element, id string) string {
	if name, ok := n.byID[id]; ok {
		return name
	}
	name := n.taken.Take(id)
	n.byID[id] = name
	if name != id {
		do := ""
		if n.kind == "Node" {
			do = "spec.hostName keeps the host name; if you rename the Node, also rename it in every list of owners"
		}
		report.add(Note, e, do, "became %s %s: object names must be DNS labels", n.kind, name)
	}
	return name
}

func bounded(s string, limit int) string { return naming.Bounded(s, limit) }
