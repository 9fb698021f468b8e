package postgresql

// designRule is a rule of docs/design/promotion.md that the mutation check can switch off.
type designRule string

const (
	ruleSynchronous designRule = "O41" // a commit waits for every required standby
	ruleCompare     designRule = "O45" // a promotion compares the copies
)
