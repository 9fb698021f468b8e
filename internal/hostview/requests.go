package hostview

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/pkg/replica"
)

// AskRequest is what an operator wants of a group or a node.
type AskRequest struct {
	// ID is made by the command: asked again with the same one, nothing more happens.
	ID   string       `json:"id"`
	Verb replica.Verb `json:"verb"`
	// Namespace and Name are of a group, or Name is of a node.
	Namespace string `json:"namespace,omitempty"`
	Name      string `json:"name"`
	// Target is where a group is to go: a node, or best.
	Target string `json:"target,omitempty"`
	// Failback is what a node that is resumed gets as failbackOnResume; empty leaves it.
	Failback string `json:"failback,omitempty"`
	// Within is how long the coordinator may take to answer; 0 means 10 s.
	Within metav1.Duration `json:"within,omitempty"`
}

// AskReply is a request that all members of the view have stored.
type AskReply struct {
	Entry *replica.Entry `json:"entry,omitempty"`
	// Unanswered says that no answer came in time, and why. What was asked for may still be done.
	Unanswered string `json:"unanswered,omitempty"`
	// Bystanders are the absent nodes that did not hold the group when it was to go offline, separated by spaces.
	Bystanders string `json:"bystanders,omitempty"`
}

// Consent lets this node's instances be promoted although they may lack writes. It stands in for the annotation
// quorate.io/force-promotion, and ends when the agent exits.
type Consent struct {
	// Versions are the record versions that the operator saw, by the identity of the resource.
	Versions map[string]string `json:"versions"`
	// For is how long the consent lasts. Zero withdraws it.
	For metav1.Duration `json:"for"`
}
