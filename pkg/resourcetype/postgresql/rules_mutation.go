//go:build mutation

package postgresql

// Rules that can be switched off.
const (
	RuleSynchronous = ruleSynchronous
	RuleCompare     = ruleCompare
)

// Disabled is the rule that the mutation check has switched off; empty for none.
var Disabled designRule

func enforced(r designRule) bool { return r != Disabled }
