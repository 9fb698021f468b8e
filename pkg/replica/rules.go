package replica

// rule is a rule that a mutation can switch off.
type rule string

// ruleMerge makes the replay merge the members of a LoadBalanced group by epoch, instead of overwriting them.
const ruleMerge rule = "J15"

// ruleNewerView keeps an assignment from a newer view when a journal entry has a higher epoch.
const ruleNewerView rule = "J8"
