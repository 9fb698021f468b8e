package derive

import (
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/status"
)

// Nodes returns copies of the Nodes with their statuses.
func Nodes(o *snapshot.Objects, opts Options) []*v1alpha1.Node {
	view := o.View()
	owned, shared := GroupCounts(o)
	moving := movingGroups(o, view)
	facts := make([]*status.NodeFacts, len(o.Nodes))
	for i, n := range o.Nodes {
		facts[i] = &status.NodeFacts{
			Node: n, Cluster: o.Cluster, View: view, Nodes: o.Nodes, Owns: owned[n.Name], Members: shared[n.Name],
			Moving: moving[n.Name], Now: opts.Now, ChangedAt: opts.ChangedAt,
		}
		if opts.Refusal != nil {
			facts[i].Refused = opts.Refusal(o, n)
		}
	}

	out := make([]*v1alpha1.Node, len(o.Nodes))
	for i, st := range status.Nodes(facts) {
		n := *o.Nodes[i]
		if opts.Refusal == nil && stillRefused(o, &n) {
			st.Conditions = n.Status.Conditions
		}
		n.Status = *st
		out[i] = &n
	}
	return out
}

// Refused reports whether the Node's status says that validation keeps it out of the cluster.
func Refused(n *v1alpha1.Node) bool {
	ready := meta.FindStatusCondition(n.Status.Conditions, v1alpha1.ConditionReady)
	return ready != nil && ready.Reason == v1alpha1.NodeReasonNotValidated
}

// stillRefused reports whether the manager has refused the Node, and nothing shows that this is over.
func stillRefused(o *snapshot.Objects, n *v1alpha1.Node) bool {
	return Refused(n) && n.Status.ID == 0 && o.Cluster != nil && o.Cluster.Spec.RequireValidation
}

// GroupCounts counts, by the name of each node, the groups that it owns and the LoadBalanced groups of which it is a
// member.
func GroupCounts(o *snapshot.Objects) (owned, shared map[string]int) {
	owned = map[string]int{}
	shared = map[string]int{}
	for _, g := range o.Groups {
		for _, m := range g.Status.Members {
			shared[m.Node]++
		}
		if a := g.Status.Assignment; a != nil && a.Node != "" {
			owned[a.Node]++
		}
	}
	return owned, shared
}

// movingGroups counts, by the name of each node, the groups without an owner that may still run there. Such a group is
// stopping on the node, or its unfinished move may yet end there.
func movingGroups(o *snapshot.Objects, view *model.View) map[string]int {
	moving := map[string]int{}
	for _, g := range o.Groups {
		a := g.Status.Assignment
		if a == nil || a.Node != "" {
			continue
		}
		for _, former := range a.Unproven {
			generation, member := view.Generation(model.NodeID(former.NodeID))
			if member && int64(generation) == former.Generation {
				moving[former.Node]++
			}
		}
	}
	return moving
}
