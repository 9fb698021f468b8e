package groups

// rule is a design rule that the mutation check can switch off.
type rule string

const (
	ruleStop  rule = "O3" // all resources of a generation that has lost quorum are stopped
	ruleLease rule = "O8" // the lease is checked immediately before each start
	// ruleActing counts the self-fence wait from when the node first acts in a view, not from its installation.
	ruleActing rule = "O4"
	// ruleUntraced holds back what a lost host may still run, even if the assignment does not list that host.
	ruleUntraced rule = "O13 untraced"

	ruleReady        rule = "O49 ready"      // the owner serves until the successor is ready
	ruleDecline      rule = "O49 decline"    // the owner keeps the group if the successor never gets ready
	ruleStopFirst    rule = "O49 stop first" // the release follows the stop
	ruleAwaitRelease rule = "O49 await"      // the successor applies nothing before the release
	ruleExactRelease rule = "O49 exact"      // a release counts only for the hand-over that it names
	ruleOnlyRelease  rule = "O49 only"       // the former owner's death is no release
	ruleNewestEpoch  rule = "O49 newest"     // an owner that knows a higher epoch sends no release

	ruleOwnRelease  rule = "O70 own release"  // an image runs only on its release, whatever is assigned
	rulePausedSince rule = "O70 paused since" // the source releases an image only if the guest has not run since
	ruleLateRelease rule = "O70 late release" // the target waits for a release that policy has overtaken
	ruleImageFirst  rule = "O71 image first"  // the source stops only after the target has confirmed the image
	ruleNoRestart   rule = "O73 no restart"   // the source keeps a guest that may not be restarted
)
