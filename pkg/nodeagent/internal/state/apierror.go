package state

// APIError says why an agent cannot use the API server. Its JSON form is sent between agents.
type APIError struct {
	// Reason has the values of v1alpha1.AgentViewMember.APIErrorReason.
	Reason  string `json:"reason"`
	Message string `json:"message"`
}
