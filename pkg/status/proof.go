package status

import "github.com/quorate/quorate/api/v1alpha1"

// FencingProof returns the newest proof that a node's host was off, from its status and from the agents' reports. It also
// returns the Event for a proof that the status does not have yet.
func FencingProof(n *v1alpha1.Node, nodes []*v1alpha1.Node) (*v1alpha1.NodeFencing, []Event) {
	proof := nodeFencing(n.Status.Fencing, n.Status.ID, nodes)
	return proof, fencingEvents(&n.Status, &v1alpha1.NodeStatus{Fencing: proof})
}
