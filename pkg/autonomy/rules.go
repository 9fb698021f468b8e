package autonomy

// rule is a rule that a mutation can take away.
type rule string

const (
	ruleWait   rule = "J1" // a session is opened only when nobody has reached the API server for the waiting time
	ruleTold   rule = "J2" // the API server is obeyed only when every member of the view has said that there is no journal
	ruleJoined rule = "J3" // nothing is decided before every member has joined and reported
	ruleJump   rule = "J4" // epochs begin far above what is known
	ruleLost   rule = "J5" // a journal that is in nobody's hands is remembered
	// ruleAnnounced lets the coordinator decide only after its own heartbeats announce the journal.
	ruleAnnounced rule = "J2 announced"
	// ruleUnreported makes nodes outside the view unproven for every group that is decided about (O6).
	ruleUnreported rule = "J6"
	// ruleRead and ruleKept make the witness one more member of a view that needs its vote: what it keeps is read before its vote counts,
	// and what is decided is on it before it is obeyed.
	ruleRead rule = "J9 read"
	ruleKept rule = "J9 kept"
	// ruleStepIn has the hosts decide when the manager does not; ruleGiveUp ends a session that cannot begin.
	ruleStepIn rule = "J12"
	ruleGiveUp rule = "J13"
	// ruleClaim makes a fencing wait until the journal has its claim, and ruleProof puts the proof into the journal.
	ruleClaim rule = "J16"
	ruleProof rule = "J17"
	// ruleReissue repeats an inherited assignment that may not have been committed, with the nodes that may have started the group since.
	ruleReissue rule = "J18"
	// ruleStarting also withdraws a reissued group from a member that may be about to start it.
	ruleStarting rule = "J18 starting"
)
