//go:build mutation

package agentsim

import (
	"github.com/quorate/quorate/pkg/nodeagent/internal/assignment"
	"github.com/quorate/quorate/pkg/nodeagent/internal/core"
	"github.com/quorate/quorate/pkg/nodeagent/internal/groups"
	"github.com/quorate/quorate/pkg/nodeagent/internal/journal"
)

// Rules of the components that can be switched off.
const (
	RuleStop     = groups.RuleStop
	RuleLease    = groups.RuleLease
	RuleActing   = groups.RuleActing
	RuleUntraced = groups.RuleUntraced
	RuleMembers  = assignment.RuleMembers
	RuleNews     = core.RuleNews
	RuleFeed     = journal.RuleFeed
	RuleShown    = journal.RuleShown
	RuleLastView = journal.RuleLastView
	RuleGain     = journal.RuleGain
	RuleCost     = journal.RuleCost
	RuleRelay    = journal.RuleRelay

	RuleReady        = groups.RuleReady
	RuleDecline      = groups.RuleDecline
	RuleStopFirst    = groups.RuleStopFirst
	RuleAwaitRelease = groups.RuleAwaitRelease
	RuleExactRelease = groups.RuleExactRelease
	RuleOnlyRelease  = groups.RuleOnlyRelease
	RuleNewestEpoch  = groups.RuleNewestEpoch

	RuleOwnRelease  = groups.RuleOwnRelease
	RulePausedSince = groups.RulePausedSince
	RuleLateRelease = groups.RuleLateRelease
	RuleImageFirst  = groups.RuleImageFirst
	RuleNoRestart   = groups.RuleNoRestart
)

// The rule that the mutation check has switched off in each component; empty for none.
var (
	GroupsDisabled  = &groups.Disabled
	CoreDisabled    = &core.Disabled
	GateDisabled    = &assignment.Disabled
	JournalDisabled = &journal.Disabled
)
