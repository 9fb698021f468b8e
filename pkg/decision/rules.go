package decision

// rule is a design rule that the mutation check can switch off.
type rule string

// ruleHeard keeps a deleted group until a reporter has spoken since the deletion.
const ruleHeard rule = "J8"
