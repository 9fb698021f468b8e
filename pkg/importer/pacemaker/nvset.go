package pacemaker

import (
	"cmp"
	"slices"
)

// nv is one name and value of one object.
type nv struct {
	name, value string
	// at is the nvpair, and from is the nvpair that it refers to, if any.
	at, from *element
	// used is set once this object has carried the value over.
	used bool
}

func (p *nv) String() string { return setting(p.name, p.value) }

// consume marks the pair's XML as accounted for.
func (p *nv) consume() {
	p.at.take("name")
	if p.from == nil {
		p.at.take("value")
		return
	}
	p.at.take("id-ref")
	p.from.take("value")
	if p.at.get("name") == "" {
		p.from.take("name")
	}
}

// nvs are the effective pairs of an object, with distinct names.
type nvs []nv

func (n nvs) find(name string) *nv {
	for i := range n {
		if n[i].name == name {
			return &n[i]
		}
	}
	return nil
}

// get returns a value without using it.
func (n nvs) get(name string) (string, bool) {
	if p := n.find(name); p != nil {
		return p.value, true
	}
	return "", false
}

func (n nvs) value(name string) string {
	v, _ := n.get(name)
	return v
}

// take returns a value that the caller carries over.
func (n nvs) take(name string) string {
	p := n.find(name)
	if p == nil {
		return ""
	}
	p.used = true
	return p.value
}

// takeBool takes a boolean. An invalid value stays for the report, and counts as otherwise.
func (n nvs) takeBool(name string, otherwise bool) bool {
	if isBool(n.value(name)) {
		n.take(name)
	}
	return truth(n.value(name), otherwise)
}

// accept takes a boolean only if it has the value that matches Quorate's behaviour.
func (n nvs) accept(name string, want bool) {
	if truth(n.value(name), !want) == want {
		n.take(name)
	}
}

// at is the element of a name, or otherwise.
func (n nvs) at(name string, otherwise *element) *element {
	if p := n.find(name); p != nil {
		return p.at
	}
	return otherwise
}

// under returns a copy of n, followed by the pairs of more that n does not override.
func (n nvs) under(more nvs) nvs {
	all := slices.Clone(n)
	if len(more) == 0 {
		return all
	}
	there := make(map[string]bool, len(n)+len(more))
	for i := range n {
		there[n[i].name] = true
	}
	for _, pair := range more {
		if !there[pair.name] {
			there[pair.name], pair.used = true, false
			all = append(all, pair)
		}
	}
	return all
}

// resolve follows an id-ref to an element of the same kind. It returns nil for a broken reference, which stays for the report.
func (c *config) resolve(e *element) *element {
	ref := e.get("id-ref")
	if ref == "" {
		return e
	}
	target := c.byID[ref]
	if target == nil || target.name != e.name {
		return nil
	}
	return target
}

// sets reads the attribute sets of a kind (instance_attributes, meta_attributes, utilization, ...) below an element, highest score
// first. A set with a rule applies only at certain times or places: it is reported, and returned in conditional.
func (c *config) sets(e *element, kind string) (pairs nvs, conditional []*element) {
	var list []*element
	for _, ref := range e.all(kind) {
		if set := c.resolve(ref); set != nil {
			ref.take("id-ref")
			list = append(list, set)
		}
	}
	slices.SortStableFunc(list, func(a, b *element) int { return cmp.Compare(setScore(b), setScore(a)) })
	for _, set := range list {
		if set.child("rule") != nil {
			c.report.add(NotImported, set, "decide which values should apply, and write them into the manifest",
				"Quorate has no conditional settings: %s", quote(set))
			conditional = append(conditional, set)
			continue
		}
		if _, ok := parseScore(set.get("score")); ok {
			set.take("score")
		}
		for _, pair := range set.all("nvpair") {
			target := c.resolve(pair)
			if target == nil {
				continue
			}
			one := nv{name: cmp.Or(pair.get("name"), target.get("name")), value: target.get("value"), at: pair}
			if target != pair {
				one.from = target
			}
			if one.name != "" && target.attribute("value") != nil {
				pairs = append(pairs, one)
			}
		}
	}
	return nvs(nil).under(pairs), conditional
}

// pairs reads the unconditional sets of a kind.
func (c *config) pairs(e *element, kind string) nvs {
	pairs, _ := c.sets(e, kind)
	return pairs
}

// decidingStart returns the sets that decide whether a resource is started.
func decidingStart(sets []*element) []*element {
	return slices.DeleteFunc(sets, func(set *element) bool {
		return !slices.ContainsFunc(set.children, func(pair *element) bool {
			return slices.Contains([]string{"target-role", "is-managed", "maintenance"}, pair.get("name"))
		})
	})
}

func setScore(e *element) int {
	if e.get("id") == "cib-bootstrap-options" { // Pacemaker reads this set first, whatever its score
		return infinity + 1
	}
	score, _ := parseScore(e.get("score"))
	return score
}
