package sharedwriters

// rule is a design rule that the mutation check can switch off.
type rule string

const (
	rulePreemptFirst rule = "O51" // a lost writer is omitted only after it has been preempted
	ruleSettled      rule = "O52" // and only after that preempt has completed

	ruleReset rule = "O52-reset" // which takes a reset if its outcome is unknown
)
