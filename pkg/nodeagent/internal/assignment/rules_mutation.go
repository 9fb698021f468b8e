//go:build mutation

package assignment

// RuleMembers can be switched off.
const RuleMembers = ruleMembers

// Disabled is the rule that the mutation check has switched off; empty for none.
var Disabled rule

func enforced(r rule) bool { return r != Disabled }
