package protocol

// rule is a part of a design rule that the mutation check can switch off.
type rule string

const (
	ruleMembers  rule = "O32-members"  // a safe save is on every member of the view
	ruleVoters   rule = "O32-voters"   // and, with dynamic votes, on every voter
	ruleStopped  rule = "O32-stopped"  // a final save becomes safe only in the view in which the resource stopped
	ruleEvidence rule = "O33-evidence" // a new owner waits until the nodes that it has heard hold every safe save
	ruleRejoin   rule = "O33-rejoin"   // a node that was away vouches only as a dynamic voter, or with a majority of the nodes
	ruleSetting  rule = "O33-setting"  // and as a dynamic voter only if votes were dynamic when it left
	ruleStale    rule = "O33-stale"    // a vote record that a slow disk has not replaced yet proves nothing
	ruleSameView rule = "O34-view"     // messages of another view are ignored
	ruleOrder    rule = "O34-order"    // an older save never replaces a newer one
	ruleFence    rule = "O34-fence"    // a new owner refuses older owners' saves before its own first save
	ruleVolatile rule = "O41-volatile" // a copy in memory counts only if every quorum includes a durable one
	ruleDeposit  rule = "O48-deposit"  // a save that one of two nodes makes alone is safe only when it is on the witness
	ruleContent  rule = "O48-content"  // a node that cannot get that save from the witness waits
	ruleInSync   rule = "O48-in-sync"  // and so does a node that was never in sync under the deposit's vote record
	ruleLocal    rule = "O35"          // files that descend from the newest save are not restored
)
