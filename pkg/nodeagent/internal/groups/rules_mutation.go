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

	RuleOwnRelease  = ruleOwnRelease
	RulePausedSince = rulePausedSince
	RuleLateRelease = ruleLateRelease
	RuleImageFirst  = ruleImageFirst
	RuleNoRestart   = ruleNoRestart
)

// Disabled is the rule that the mutation check has switched off; empty for none.
var Disabled rule

func enforced(r rule) bool { return r != Disabled }
