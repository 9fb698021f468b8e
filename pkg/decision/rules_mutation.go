//go:build mutation

package decision

// RuleHeard can be switched off.
const RuleHeard = ruleHeard

// Disabled is the rule that the mutation check has switched off; empty for none.
var Disabled rule

func enforced(r rule) bool { return r != Disabled }
