package pacemaker

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/manual"
)

// The importer evaluates a location rule once for each node. That works for node names and permanent attributes. It does not work
// for dates, or for attributes that agents set at run time, such as pingd.

// unknowable is why a rule cannot be evaluated.
type unknowable struct{ why, do string }

// maxRuleSteps bounds the work for one rule and node, because rules can refer to each other.
const maxRuleSteps = 1000

// evaluation is one rule applied to one resource and one node.
type evaluation struct {
	*config
	target target
	node   *node
	steps  int
}

// evaluate returns the nodes and guest nodes that the rule is true of.
func (c *config) evaluate(rule *element, t target) ([]*node, *unknowable) {
	if name := rule.get("score-attribute"); name != "" && rule.get("score") == "" {
		if unknown := c.transient(t.substitute(name)); unknown != nil {
			return nil, unknown
		}
	}
	var matched []*node
	for _, n := range slices.Concat(c.nodes, c.guests) {
		holds, unknown := (&evaluation{config: c, target: t, node: n}).rule(rule)
		if unknown != nil {
			return nil, unknown
		}
		if holds {
			matched = append(matched, n)
		}
	}
	return matched, nil
}

func (v *evaluation) rule(ref *element) (bool, *unknowable) {
	rule := v.resolve(ref)
	if v.steps++; rule == nil || v.steps > maxRuleSteps {
		return false, &unknowable{"it refers to a rule that does not exist, to itself, or to too many rules", "fix the reference"}
	}
	or := strings.EqualFold(rule.get("boolean-op"), "or")
	result := !or || len(rule.children) == 0
	for _, e := range rule.children {
		var one bool
		var unknown *unknowable
		switch e.name {
		case "expression":
			one, unknown = v.expression(e)
		case "rule":
			one, unknown = v.rule(e)
		case "date_expression":
			unknown = &unknowable{"it depends on the time", "move the group at those times with the annotation quorate.io/move-to, or use a failback window"}
		default:
			unknown = &unknowable{fmt.Sprintf("it has a <%s>, which is not supported", e.name), ""}
		}
		if unknown != nil {
			return false, unknown
		}
		if one == or {
			result = or
		}
	}
	return result, nil
}

func (v *evaluation) expression(e *element) (bool, *unknowable) {
	name, operation := v.target.substitute(e.get("attribute")), e.get("operation")
	if unknown := v.transient(name); unknown != nil {
		return false, unknown
	}
	value, defined := v.nodeAttribute(v.node, name)
	reference, given, unknown := v.reference(e)
	if unknown != nil {
		return false, unknown
	}
	switch operation {
	case "defined":
		return defined, nil
	case "not_defined":
		return !defined, nil
	case "eq", "ne":
		equal := defined == given && (!defined || compare(value, reference, cmp.Or(e.get("type"), "string")) == 0)
		return equal == (operation == "eq"), nil
	case "lt", "lte", "gt", "gte":
		return defined && given && ordered(operation, compare(value, reference, cmp.Or(e.get("type"), "number"))), nil
	}
	return false, &unknowable{fmt.Sprintf("its operation %q is not supported", operation), ""}
}

// reference returns the value that an expression compares with: a literal, or a setting of the resource.
func (v *evaluation) reference(e *element) (value string, given bool, unknown *unknowable) {
	source := cmp.Or(e.get("value-source"), "literal")
	if source == "literal" {
		return e.get("value"), true, nil
	}
	if source != "param" && source != "meta" {
		return "", false, &unknowable{fmt.Sprintf("its value-source %q is not supported", source), ""}
	}
	owner := v.target.member
	if owner == nil { // a group or clone has only its own settings
		owner = &primitive{}
		v.mergeSets(owner, v.target.resource.at)
		if v.target.resource.kind == kindPrimitive {
			owner = v.target.resource.primitives[0]
		}
	}
	if source == "meta" {
		value, given = owner.meta.under(v.rscDefaults).get(e.get("value"))
	} else {
		value, given = owner.params.get(e.get("value"))
	}
	return value, given, nil
}

// substitute replaces %0 to %9 with the submatches of the constraint's pattern.
func (t target) substitute(s string) string {
	for i, match := range t.submatches[:min(len(t.submatches), 10)] {
		s = strings.ReplaceAll(s, "%"+strconv.Itoa(i), match)
	}
	return s
}

// ordered says whether a comparison's result is what the operation asks for.
func ordered(operation string, result int) bool {
	switch operation {
	case "lt":
		return result < 0
	case "lte":
		return result <= 0
	case "gt":
		return result > 0
	}
	return result >= 0
}

var builtInAttributes = []string{"#uname", "#id", "#kind", "#cluster-name", "#site-name"}

func (c *config) nodeAttribute(n *node, name string) (string, bool) {
	switch name {
	case "#uname":
		return n.name, true
	case "#id":
		return n.id, true
	case "#kind":
		return string(n.kind), true
	case "#site-name":
		if site, ok := n.attrs.get("site-name"); ok {
			return site, true
		}
		return c.properties.get("cluster-name")
	case "#cluster-name":
		return c.properties.get("cluster-name")
	}
	return n.attrs.get(name)
}

// transient returns an error for an attribute that no node of the CIB has: Pacemaker or an agent sets it at run time.
func (c *config) transient(name string) *unknowable {
	has := func(n *node) bool { return n.attrs.find(name) != nil }
	if slices.Contains(builtInAttributes, name) || slices.ContainsFunc(c.nodes, has) || slices.ContainsFunc(c.guests, has) {
		return nil
	}
	return &unknowable{
		fmt.Sprintf("no node in the CIB has the attribute %q, so it is set at run time", name),
		"if the attribute tracks connectivity, list the gateways in the Cluster's networks (" + manual.URL + "concepts/networks.md); otherwise use a nodeSelector",
	}
}

// compare orders two values as Pacemaker does. Values that are not numbers are compared as text, without regard to case.
func compare(a, b, as string) int {
	switch as {
	case "version":
		return slices.Compare(version(a), version(b))
	case "number", "integer":
		x, errX := strconv.ParseFloat(a, 64)
		y, errY := strconv.ParseFloat(b, 64)
		if errX != nil || errY != nil {
			break
		}
		if as == "integer" {
			return cmp.Compare(int64(x), int64(y))
		}
		return cmp.Compare(x, y)
	}
	return strings.Compare(strings.ToLower(a), strings.ToLower(b))
}

// version returns the leading numbers of a dotted version, without trailing zeros.
func version(s string) []int {
	var parts []int
	for part := range strings.SplitSeq(s, ".") {
		rest := strings.TrimLeft(part, "0123456789")
		n, _ := strconv.Atoi(part[:len(part)-len(rest)])
		if parts = append(parts, n); rest != "" {
			break
		}
	}
	for len(parts) > 0 && parts[len(parts)-1] == 0 {
		parts = parts[:len(parts)-1]
	}
	return parts
}
