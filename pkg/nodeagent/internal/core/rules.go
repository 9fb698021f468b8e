package core

// rule is a design rule that the mutation check can switch off.
type rule string

// ruleNews makes a member report each change on its node during a session.
const ruleNews rule = "J7"
