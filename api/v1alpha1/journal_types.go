package v1alpha1

// AgentJournal holds decisions that were made without the API server and have not been written to it yet.
type AgentJournal struct {
	// pending is true if the manager must apply the journal before it makes new decisions.
	// +optional
	Pending bool `json:"pending,omitempty"`
	// lost is true if the node has been in a view whose journal no node has any more. It is then unknown what a node outside the
	// view last ran.
	// +optional
	Lost bool `json:"lost,omitempty"`
	// lastView is the number of the view in which the newest entry of the node's journal was made.
	// +optional
	LastView int64 `json:"lastView,omitempty"`
	// token identifies the page.
	// +optional
	// +kubebuilder:validation:MaxLength=256
	Token string `json:"token,omitempty"`
	// page is the first part of the journal, compressed. Only the view's reporter publishes it.
	// +optional
	// +kubebuilder:validation:MaxLength=400000
	Page []byte `json:"page,omitempty"`
}
