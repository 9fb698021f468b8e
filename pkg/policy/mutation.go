package policy

// Rule is one rule of the protocol of ownership, by its number in docs/design.
type Rule string

// The rules that the simulation can switch off, to show that it finds what they prevent.
const (
	RuleSaid   Rule = "O1" // an owner has released only what it says
	RuleListed Rule = "O2" // every earlier owner is listed until it is proven harmless

	RuleReleased Rule = "O1 released" // a report without a running epoch is no release
	RuleNamesake Rule = "O11"         // a group waits until a deleted group of the same name has stopped

	RuleHandOver    Rule = "O49"              // a planned move names its successor
	RuleSuccessor   Rule = "O49 successor"    // a successor needs a proof like any owner
	RuleStay        Rule = "O49 stay"         // the owner keeps the group if the successor is lost first
	RuleFormerOwner Rule = "O49 former owner" // the former owner must still release the group when the successor is lost
	RuleLostOwner   Rule = "O49 lost owner"   // a planned move still needs the proof for an earlier owner that was lost

	RuleNoCancel       Rule = "O71"       // policy cancels no live migration while the source is in the view
	RuleOnlyLive       Rule = "O73"       // a guest that may not be restarted moves only in a hand-over
	RuleMigrationRetry Rule = "O73 retry" // a drain waits after a failed live migration
	RuleMigrationLimit Rule = "O74"       // a node takes part in two live migrations at most

	RuleOutranked Rule = "O7" // a running owner's or member's epoch is raised above its resources' statuses

	RuleRollCall     Rule = "O24" // decisions wait for the members that have not answered the roll call
	RuleAbsent       Rule = "O25" // nodes that left without answering are unproven owners
	RuleAdoptedStays Rule = "O26" // an adopted group does not fail back

	RuleFit      Rule = "O44"               // a promotable group goes only to a node whose instances are fit
	RuleAffinity Rule = "required affinity" // a follower starts only where its leaders are, and moves with them
	RuleSite     Rule = "current site"      // a failover stays in the fault domain if it can
	RuleClass    Rule = "required class"    // the cluster's list of required anti-affinity classes applies
	RuleSelector Rule = "node selector"     // a group runs only on nodes with matching labels
)
