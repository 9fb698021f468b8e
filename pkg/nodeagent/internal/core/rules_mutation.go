//go:build mutation

package core

// RuleNews can be switched off.
const RuleNews = ruleNews

// Disabled is the rule that the mutation check has switched off; empty for none.
var Disabled rule

func enforced(r rule) bool { return r != Disabled }
