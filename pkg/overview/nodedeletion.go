package overview

import (
	"cmp"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/snapshot"
)

// deletionFindings says what the deletion of a Node waits for.
func deletionFindings(o *snapshot.Objects, n *v1alpha1.Node) []Finding {
	if n.DeletionTimestamp == nil {
		return nil
	}
	message := "the Node is being deleted, but " + cmp.Or(o.NodeInUse(n, o.View()), "a finalizer still holds it")
	f := aboutNode(o, n.Name).has(problem.Node.Variant("DeletionPending", string(n.Status.State)), message)
	f.Since = n.DeletionTimestamp
	return []Finding{f}
}
