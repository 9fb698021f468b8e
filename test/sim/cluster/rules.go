package cluster

// rule is a rule of the shells, or of the world itself, that a mutation can take away.
type rule string

// Rules by their numbers in docs/design.
const (
	ruleSwap         rule = "O5"  // a write with an old resourceVersion is refused
	ruleRecall       rule = "O6"  // managers remember what agents have reported
	ruleGuardian     rule = "O11" // the guardian stops what the agent does not
	ruleReported     rule = "S6"  // managers keep a deleted group in a remembered report while its node reports it
	ruleParked       rule = "O15" // a disk is parked, never released
	ruleAbort        rule = "O16" // what the target has accepted from a preempted host is aborted
	ruleFloors       rule = "O7"  // an agent reports the epochs that it has stored
	ruleAddresses    rule = "S4"  // the kernel silences addresses when their lease ends
	ruleImageWatched rule = "O72" // the guardian watches a host that holds a memory image
)
