package groups

// rule is a design rule that the mutation check can switch off.
type rule string

const (
	ruleStop  rule = "O3" // all resources of a generation that has lost quorum are stopped
	ruleLease rule = "O8" // the lease is checked immediately before each start
	// ruleActing counts the self-fence wait from when the node first acts in a view, not from its installation.
	ruleActing rule = "O4"
)
