package membership

// Rule is one rule of the protocol, by its number in docs/design/membership.md.
type Rule string

// The rules that a simulation can switch off, to show that it finds what they prevent.
const (
	R1  Rule = "R1"  // a grant is a promise
	R2  Rule = "R2"  // a restart waits out what it may have promised
	R3  Rule = "R3"  // only a higher number is adopted
	R4  Rule = "R4"  // margins for clocks that drift apart
	R5  Rule = "R5"  // quorum under tentative records too
	R6  Rule = "R6"  // no return into an old view
	R7  Rule = "R7"  // acting counts only those that carry exactly this view
	R8a Rule = "R8a" // nobody takes the witness without waiting
	R8b Rule = "R8b" // the holder's vote counts only when its challengers were removed
	R8g Rule = "R8g" // the record is on the witness, and is read from it
	R8k Rule = "R8k" // a witness with another interval is another witness
	R9  Rule = "R9"  // a grant is withheld only after a whole interval outside the proposal
	R11 Rule = "R11" // no record, no vote
	R12 Rule = "R12" // only what is durable is announced

	R11a Rule = "R11a" // a new record needs no vote of a member without a record
	R12a Rule = "R12a" // a generation that has ended stays ended, also before that is durable
	R13  Rule = "R13"  // a node in a blackout resumes only in the view that it kept
	R13a Rule = "R13a" // only a view in which the node has acted is kept
	R14a Rule = "R14a" // in a kept view, only a connected node that carries it is the taker of the witness
	R15  Rule = "R15"  // after a blackout the view waits for its other members
	R17  Rule = "R17"  // a member that blocks the others excludes itself

	R17Return   Rule = "R17 return"    // an excluded node returns when the others have no quorum
	R17Spare    Rule = "R17 spare"     // it does so even if it cannot write its state disk
	R17Patience Rule = "R17 patience"  // a node allows for the slowness of its own disk
	R17OtherEnd Rule = "R17 other end" // if one end of a broken connection must stay, the other leaves
)
