package manifest

import (
	"context"
	"maps"
	"slices"
	"sync"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	schemacel "k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel/model"
	"k8s.io/apimachinery/pkg/util/validation/field"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
	"k8s.io/apiserver/pkg/cel/common"
	"k8s.io/apiserver/pkg/cel/environment"
	"k8s.io/utils/ptr"
)

// rules applies the CEL rules of a kind.
//
// The API server's validator copies a part of the schema for every field that a rule reads, which took two thirds of the time to read
// a manifest. For a new object, rules therefore runs the same programs on a schema that is converted once. It decides only that a rule
// holds: every other outcome is left to the server's validator. TestShortcutsAgreeWithTheValidators compares the two.
type rules struct {
	validator func() *schemacel.Validator
	root      *ruleNode
}

func newRules(s *schema.Structural) *rules {
	return &rules{
		validator: sync.OnceValue(func() *schemacel.Validator { return schemacel.NewValidator(s, true, celconfig.PerCallLimit) }),
		root:      newRuleNode(s, true),
	}
}

// validate returns the violations of an object that replaces old, or is new if old is nil.
func (r *rules) validate(object, old map[string]any) field.ErrorList {
	if old == nil {
		var run ruleRun
		if run.visit(r.root, nil, object); !run.undecided && run.cost <= celconfig.RuntimeCELCostBudget {
			return run.errs
		}
	}
	errs, _ := r.validator().Validate(context.Background(), nil, nil, object, old, celconfig.RuntimeCELCostBudget)
	return errs
}

// ruleNode is a part of the schema that has rules, or children with rules.
type ruleNode struct {
	// compiled compiles the node's own rules when an object first has the field. It is nil if there are none.
	compiled   func() *compiledRules
	properties map[string]*ruleNode
	names      []string
	// items is for the elements of a list, and values for those of a map.
	items, values *ruleNode
}

type compiledRules struct {
	schema   common.Schema
	sources  apiextensionsv1.ValidationRules
	programs []schemacel.CompilationResult
	err      error
	// explain returns, for each rule, a validator with only that rule.
	explain []func() *schemacel.Validator
}

// newRuleNode returns nil for a schema without rules.
func newRuleNode(s *schema.Structural, root bool) *ruleNode {
	if s == nil {
		return nil
	}
	n := &ruleNode{items: newRuleNode(s.Items, false), properties: map[string]*ruleNode{}}
	if s.AdditionalProperties != nil {
		n.values = newRuleNode(s.AdditionalProperties.Structural, false)
	}
	for name, property := range s.Properties {
		if c := newRuleNode(&property, false); c != nil {
			n.properties[name] = c
		}
	}
	n.names = slices.Sorted(maps.Keys(n.properties))
	if len(s.XValidations) > 0 {
		n.compiled = sync.OnceValue(func() *compiledRules { return compile(s, root) })
	} else if n.items == nil && n.values == nil && len(n.names) == 0 {
		return nil
	}
	return n
}

func compile(s *schema.Structural, root bool) *compiledRules {
	c := &compiledRules{sources: s.XValidations}
	c.programs, c.err = schemacel.Compile(s, model.SchemaDeclType(s, root), celconfig.PerCallLimit,
		environment.MustBaseEnvSet(environment.DefaultCompatibilityVersion()), schemacel.StoredExpressionsEnvLoader())
	for _, rule := range s.XValidations {
		c.explain = append(c.explain, sync.OnceValue(func() *schemacel.Validator {
			alone := s.DeepCopy()
			(&schema.Visitor{Structural: func(s *schema.Structural) bool { s.XValidations = nil; return true }}).Visit(alone)
			alone.XValidations = apiextensionsv1.ValidationRules{rule}
			return schemacel.NewValidator(alone, root, celconfig.PerCallLimit)
		}))
	}
	if root {
		c.schema = convertOnce(&model.Structural{Structural: model.WithTypeAndObjectMeta(s)})
	} else {
		c.schema = convertOnce(&model.Structural{Structural: s})
	}
	return c
}

// convertedSchema is a schema that has converted its children in advance.
type convertedSchema struct {
	common.Schema
	properties map[string]common.Schema
	items      common.Schema
}

func convertOnce(s common.Schema) common.Schema {
	c := &convertedSchema{Schema: s, properties: s.Properties()}
	for name, property := range c.properties {
		c.properties[name] = convertOnce(property)
	}
	if s.Type() == "array" {
		c.items = convertOnce(s.Items())
	}
	return c
}

func (c *convertedSchema) Properties() map[string]common.Schema { return c.properties }

func (c *convertedSchema) Items() common.Schema { return c.items }

// ruleRun is the validation of one new object.
type ruleRun struct {
	errs field.ErrorList
	cost uint64
	// undecided says that the server's validator must check the whole object.
	undecided bool
}

func (r *ruleRun) visit(n *ruleNode, path *field.Path, value any) {
	if n == nil || value == nil || r.undecided || r.cost > celconfig.RuntimeCELCostBudget {
		return
	}
	if n.compiled != nil {
		r.evaluate(n.compiled(), path, value)
	}
	switch value := value.(type) {
	case []any:
		for i, item := range value {
			r.visit(n.items, path.Index(i), item)
		}
	case map[string]any:
		for _, name := range n.names {
			if member, found := value[name]; found {
				r.visit(n.properties[name], path.Child(name), member)
			}
		}
		if n.values != nil {
			for _, key := range slices.Sorted(maps.Keys(value)) {
				r.visit(n.values, path.Key(key), value[key])
			}
		}
	}
}

func (r *ruleRun) evaluate(c *compiledRules, path *field.Path, value any) {
	if c.err != nil {
		r.undecided = true
		return
	}
	variables := map[string]any{schemacel.ScopedVarName: common.UnstructuredToVal(value, c.schema)}
	for i, p := range c.programs {
		if p.Program != nil && !p.UsesOldSelf {
			if result, details, err := p.Program.Eval(variables); err == nil && result.Value() == true && details.ActualCost() != nil {
				r.cost += *details.ActualCost()
				continue
			}
		} else if p.UsesOldSelf && !ptr.Deref(c.sources[i].OptionalOldSelf, false) {
			continue // it applies only to updates
		}
		errs, left := c.explain[i]().Validate(context.Background(), path, nil, value, nil, celconfig.RuntimeCELCostBudget)
		if left < 0 {
			r.undecided = true
			return
		}
		r.errs = append(r.errs, errs...)
		r.cost += uint64(celconfig.RuntimeCELCostBudget - left)
	}
}
