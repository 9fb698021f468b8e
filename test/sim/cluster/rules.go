package cluster

// rule is a rule of the shells, or of the world itself, that a mutation can take away.
type rule string

// Rules by their numbers in docs/design.
const (
	ruleSwap      rule = "O5"  // a write with an old resourceVersion is refused
	ruleRecall    rule = "O6"  // managers remember what agents have reported
	ruleGuardian  rule = "O11" // the guardian stops what the agent does not
	ruleParked    rule = "O15" // a disk is parked, never released
	ruleAbort     rule = "O16" // what the target has accepted from a preempted host is aborted
	ruleIdle      rule = "O17" // a host registers only while nothing on it uses the disk
	ruleBurn      rule = "O3"  // the monitor begins no generation while anything of the last one runs
	ruleAddresses rule = "S4"  // the kernel silences addresses when their lease ends
)
