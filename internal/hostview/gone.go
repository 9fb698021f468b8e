package hostview

// Operations of the agent's socket with which an operator gives up hosts.
const (
	// OpSurvey takes a SurveyRequest and returns a Survey.
	OpSurvey = "hosts/survey"
	// OpForceWithout takes a ForceWithout.
	OpForceWithout = "quorum/force-without"
	// OpConfirmOff takes a ConfirmOff.
	OpConfirmOff = "fence/confirm"
	// OpAcceptCheckpoint takes a CheckpointConsent.
	OpAcceptCheckpoint = "resource/accept-checkpoint"
)

// SurveyRequest asks an agent which hosts it misses.
type SurveyRequest struct {
	// Probe names the nodes to which the agent also tries to connect. That takes up to a second.
	Probe []string `json:"probe,omitempty"`
}

// Survey is what one agent observes at first hand. It needs neither quorum nor the API server.
type Survey struct {
	Node   string `json:"node"`
	Quorum bool   `json:"quorum"`
	// Silent are the nodes whose heartbeats do not arrive. That is no proof that they are off.
	Silent []string `json:"silent,omitempty"`
	// Answers has the nodes that are alive, each with the evidence.
	Answers map[string]string `json:"answers,omitempty"`
	// Situation says, without quorum, which hosts are missing and which of them ran last.
	Situation string `json:"situation,omitempty"`
	// Checkpoints has the resources that wait on this host for a newer checkpoint, by identity. The value is the newest version
	// that the host can reach.
	Checkpoints map[string]string `json:"checkpoints,omitempty"`
}

// ForceWithout forces quorum, provided that exactly the nodes in Gone are silent.
type ForceWithout struct {
	Gone   []string `json:"gone"`
	Reason string   `json:"reason"`
}

// ConfirmOff confirms that the newest known generation of a node is off.
type ConfirmOff struct {
	Node   string `json:"node"`
	Reason string `json:"reason"`
}

// CheckpointConsent stands in for the annotation quorate.io/accept-checkpoint. It applies only to the start that is waiting now.
type CheckpointConsent struct {
	UID string `json:"uid"`
	// Accept is the annotation's value.
	Accept string `json:"accept"`
}
