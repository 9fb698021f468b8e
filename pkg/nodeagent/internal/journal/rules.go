package journal

// rule is a design rule that the mutation check can switch off.
type rule string

const (
	ruleFeed  rule = "J7" // a node reports what it has applied before it joins a session
	ruleShown rule = "J8" // a node that uses its journal tells the controllers, which write it first
	// ruleLastView lets the manager see that a journal is newer than the published view.
	ruleLastView rule = "J14"

	ruleGain  rule = "R17 gain"  // a member is named only if the others could then serve something that waits
	ruleCost  rule = "R17 cost"  // a member stays if it would take more with it
	ruleRelay rule = "R17 relay" // a member without API access tells the reporter what it runs
)
