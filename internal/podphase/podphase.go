// Package podphase is how the manager tells the agents how far it is with releasing a lost host's pods.
package podphase

import (
	"strconv"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
)

// Annotation of a Node has the value GENERATION/PHASE.
const Annotation = "quorate.io/release-pods"

// Phase is one step of a release.
type Phase string

// The phases, in their order.
const (
	// Watching waits for the kubelet to fall silent.
	Watching Phase = "Watching"
	// Fencing asks the agents to power the host off.
	Fencing Phase = "Fencing"
	// Deleting says that the host is off, and that its pods are being deleted.
	Deleting Phase = "Deleting"
	// Released says that the host may be powered on again.
	Released Phase = "Released"
)

// Value returns the annotation for the node's present generation.
func Value(n *v1alpha1.Node, p Phase) string {
	return strconv.FormatInt(n.Status.Generation, 10) + "/" + string(p)
}

// Of returns the phase of the node's present generation, or "".
func Of(n *v1alpha1.Node) Phase {
	if phase, current := strings.CutPrefix(n.Annotations[Annotation], Value(n, "")); current {
		return Phase(phase)
	}
	return ""
}
