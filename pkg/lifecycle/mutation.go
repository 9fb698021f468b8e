package lifecycle

// Rule is one rule of the protocol of ownership, by its number in docs/design.
type Rule string

// The rules that the simulation can switch off, to show that it finds what they prevent.
const (
	RuleWait      Rule = "O4"  // what nothing else proves waits for the self-fence deadline
	RuleAllDisks  Rule = "O12" // all disks are reserved before anything starts
	RuleViewFirst Rule = "R10" // an assignment from before a life first acted is not obeyed
	RuleWatched   Rule = "O11" // the guardian watches a group that is between a stop and a restart
	RuleProtected Rule = "O22" // only groups that a successor can fence are frozen
)
