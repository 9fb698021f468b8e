package reservation

// Rule is one rule of the protocol of the disk, by its number in docs/design.
type Rule string

// The rules that the simulation can switch off, to show that it finds what they prevent.
const (
	RulePreempt Rule = "O13" // an earlier holder is preempted
	RuleInUse   Rule = "O17" // a disk in use is never acquired again
	RuleStale   Rule = "O20" // a higher epoch on the disk means stale
)
