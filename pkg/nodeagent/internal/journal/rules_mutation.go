//go:build mutation

package journal

// Rules that can be switched off.
const (
	RuleFeed     = ruleFeed
	RuleShown    = ruleShown
	RuleLastView = ruleLastView
	RuleGain     = ruleGain
	RuleCost     = ruleCost
	RuleRelay    = ruleRelay
)

// Disabled is the rule that the mutation check has switched off; empty for none.
var Disabled rule

func enforced(r rule) bool { return r != Disabled }
