package snapshot

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/version"
)

// NodeInUse says why a Node must outlast its deletion even if it runs no group, or returns "". view is the quorate view, or nil.
// Nothing is held when the whole cluster is being deleted, because no node would be left to take over.
func (o *Objects) NodeInUse(n *v1alpha1.Node, view *model.View) string {
	someStay := slices.ContainsFunc(o.Nodes, func(n *v1alpha1.Node) bool { return n.DeletionTimestamp == nil })
	if o.Cluster == nil || o.Cluster.DeletionTimestamp != nil || !someStay || n.Status.ID == 0 {
		return ""
	}
	member := view.Has(model.NodeID(n.Status.ID))
	if !member && (o.awaitsProof(n) || o.reportedUnfenced(n, view)) {
		return "a group still needs proof that it has stopped there"
	}
	_, reporter := o.Published()
	switch {
	case o.Cluster.Status.FunctionalLevel < version.Level3 || o.AwaitsIdentity(): // the agents would not react
	case reporter != nil && slices.Contains(reporter.Status.Agent.Voters, n.Status.ID):
		return "it still has a vote"
	case member:
		return "its agent has not left the cluster yet"
	}
	return ""
}

// awaitsProof reports whether the next owner of a group needs the Node, which says how the host is fenced and records the result (O13).
func (o *Objects) awaitsProof(n *v1alpha1.Node) bool {
	return slices.ContainsFunc(o.Groups, func(g *v1alpha1.ResourceGroup) bool {
		a := g.Status.Assignment
		if a == nil || Balanced(g) {
			return false
		}
		listed := a.NodeID == n.Status.ID || slices.ContainsFunc(a.Unproven, func(u v1alpha1.UnprovenOwner) bool { return u.NodeID == n.Status.ID })
		// Without an owner, nobody is waiting, and only power fencing makes a difference later.
		return listed && (a.Node != "" || o.Cluster.Spec.RequireFencing && len(n.Spec.Fencing) > 0)
	})
}
