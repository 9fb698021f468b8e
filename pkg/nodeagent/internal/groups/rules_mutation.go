//go:build mutation

package groups

// Rules that can be switched off.
const (
	RuleStop     = ruleStop
	RuleLease    = ruleLease
	RuleActing   = ruleActing
	RuleUntraced = ruleUntraced

	RuleReady        = ruleReady
	RuleDecline      = ruleDecline
	RuleStopFirst    = ruleStopFirst
	RuleAwaitRelease = ruleAwaitRelease
	RuleExactRelease = ruleExactRelease
	RuleOnlyRelease  = ruleOnlyRelease
	RuleNewestEpoch  = ruleNewestEpoch
)

// Disabled is the rule that the mutation check has switched off; empty for none.
var Disabled rule

func enforced(r rule) bool { return r != Disabled }
