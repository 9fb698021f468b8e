package pacemaker

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/validate/content"

	"github.com/quorate/quorate/api/v1alpha1"
)

// maxRequirements is the bound of nodeSelector.matchExpressions.
const maxRequirements = 16

// isLabel reports whether a node attribute becomes a label.
func isLabel(name, value string) bool {
	return name != "standby" && name != "maintenance" && !strings.Contains(name, "/") && !isSecret(name, value) &&
		len(content.IsLabelKey(name)) == 0 && len(content.IsLabelValue(value)) == 0
}

// negations are the label operators that allow exactly the nodes that an expression bans.
var negations = map[string]v1alpha1.LabelOperator{"eq": "NotIn", "ne": "In", "defined": "DoesNotExist", "not_defined": "Exists"}

// selectNodes expresses a rule that bans nodes as a node selector, so that it keeps applying when labels change. It reports false if
// no selector bans exactly the same nodes.
func (im *importer) selectNodes(rule *element, r *resource, banned []*node) bool {
	requirements := negate(rule)
	p := &r.placement
	if len(requirements) == 0 || len(p.selector)+len(requirements) > maxRequirements {
		return false
	}
	for _, n := range im.c.nodes {
		if selects(requirements, n) == slices.Contains(banned, n) { // Pacemaker ignores case, and not every value can be a label
			return false
		}
	}
	for _, n := range banned {
		if n.kind != guestNode {
			p.nodes[n.index].deselected = true
		}
	}
	p.selector = append(p.selector, requirements...)
	return true
}

// negate returns the requirements that a node meets if the rule is false for it, or nil if they cannot express that.
func negate(rule *element) []v1alpha1.LabelRequirement {
	if len(rule.children) > 1 && !strings.EqualFold(rule.get("boolean-op"), "or") {
		return nil
	}
	var requirements []v1alpha1.LabelRequirement
	for _, e := range rule.children {
		operator, key, value := negations[e.get("operation")], e.get("attribute"), e.get("value")
		if e.name != "expression" || operator == "" || !isLabel(key, value) ||
			!slices.Contains([]string{"", "string"}, e.get("type")) || !slices.Contains([]string{"", "literal"}, e.get("value-source")) {
			return nil
		}
		requirement := v1alpha1.LabelRequirement{Key: key, Operator: operator}
		if operator == "In" || operator == "NotIn" {
			requirement.Values = []string{value}
		}
		requirements = append(requirements, requirement)
	}
	return requirements
}

func selects(requirements []v1alpha1.LabelRequirement, n *node) bool {
	return !slices.ContainsFunc(requirements, func(r v1alpha1.LabelRequirement) bool {
		value, ok := n.attrs.get(r.Key)
		matches := ok && isLabel(r.Key, value) && (len(r.Values) == 0 || r.Values[0] == value)
		return matches != (r.Operator == "In" || r.Operator == "Exists")
	})
}
