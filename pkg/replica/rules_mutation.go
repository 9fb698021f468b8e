//go:build mutation

package replica

// Rules that can be switched off.
const (
	RuleMerge     = ruleMerge
	RuleNewerView = ruleNewerView
)

// Disabled is the rule that the mutation check has switched off; empty for none.
var Disabled rule

func enforced(r rule) bool { return r != Disabled }
