package assignment

// rule is a design rule that the mutation check can switch off.
type rule string

// ruleMembers ignores the API server's assignments while any member announces a journal.
const ruleMembers rule = "J2"
