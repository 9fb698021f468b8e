package overview

import (
	"cmp"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// deletionFindings says what the deletion of a Node waits for.
func deletionFindings(o *snapshot.Objects, n *v1alpha1.Node) []Finding {
	if n.DeletionTimestamp == nil {
		return nil
	}
	next := "check that its agent reaches the API server, and that other nodes can take its groups and its vote"
	if n.Status.State == v1alpha1.NodeDown {
		next = "check that the other nodes have quorum; if a group waits for fencing, power the host off and confirm that"
	}
	return []Finding{{
		Severity: Warning, Kind: "Node", Name: n.Name, Reason: "DeletionPending", Since: n.DeletionTimestamp, Next: next,
		Message: "the Node is being deleted, but " + cmp.Or(o.NodeInUse(n, o.View()), "a finalizer still holds it"),
	}}
}
