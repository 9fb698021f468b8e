package journal

// rule is a design rule that the mutation check can switch off.
type rule string

const (
	ruleFeed  rule = "J7" // a node reports what it has applied before it joins a session
	ruleShown rule = "J8" // a node that uses its journal tells the controllers, which write it first
	// ruleLastView lets the manager see that a journal is newer than the published view.
	ruleLastView rule = "J14"
)
