package status

import (
	"fmt"

	"github.com/quorate/quorate/internal/manual"
)

// Enrolled tells of a Node that was made for a label of its Kubernetes node.
func Enrolled(label string) Event {
	return normal("Enrolled", "Enrol", fmt.Sprintf("created because the Kubernetes node has label %s", label))
}

// NotEnrolled tells a Kubernetes node why it does not become a Node.
func NotEnrolled(why string) Event { return warning("NotEnrolled", "Enrol", why) }

// Unlabelled tells that a Node stays although its Kubernetes node has lost the label, or is gone.
func Unlabelled(node, label string) Event {
	return normal("LabelRemoved", "Enrol", fmt.Sprintf("this Node no longer has a Kubernetes node with label %s. The Node is kept; to "+
		manual.Commands("remove the host from the cluster, drain it and run: kubectl delete nodes.quorate.io/%s"), label, node))
}
