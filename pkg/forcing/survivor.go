package forcing

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Survivor returns a node that appears to have outlived the cluster's quorum, or nil if the reports do not tell. The report of a
// dead host stays in the API, so the result serves only as advice.
func Survivor(o *snapshot.Objects) *v1alpha1.Node {
	view := o.LastView()
	wasMember := func(name string) bool { return view.Has(model.NodeID(o.Node(name).Status.ID)) }

	// A node that only misses hosts which had left before the last view may still have quorum, and only lack the API server.
	var complaining []*v1alpha1.Node
	missed := map[string]bool{}
	for _, n := range o.Nodes {
		without := SidesOf(o, n).Without
		if n.Status.Agent == nil || len(n.Status.Agent.Peers) == 0 || !slices.ContainsFunc(without, wasMember) {
			continue
		}
		complaining = append(complaining, n)
		for _, name := range without {
			missed[name] = true
		}
	}

	if i := slices.IndexFunc(complaining, func(n *v1alpha1.Node) bool { return !missed[n.Name] }); i >= 0 {
		return complaining[i]
	}

	// The nodes miss each other. One that has lost quorum or rebooted since the last view has a generation that the view lacks.
	for _, n := range complaining {
		generation, member := view.Generation(model.NodeID(n.Status.ID))
		if !member || n.Status.Agent.Generation > int64(generation) {
			return n
		}
	}
	return nil
}

// Situation says whom a node without quorum misses, and which nodes ran after it.
func Situation(o *snapshot.Objects, node *v1alpha1.Node) string {
	return problem.Situation(node.Name, SidesOf(o, node).Without, RanLast(o, node))
}

// RanLast returns the members of the last view with quorum if the node was not among them, and otherwise nil.
func RanLast(o *snapshot.Objects, node *v1alpha1.Node) []string {
	view := o.LastView()
	if view == nil || view.Has(model.NodeID(node.Status.ID)) {
		return nil
	}

	var names []string
	for _, m := range view.Members {
		if other := o.NodeByID(int32(m.ID)); other != nil {
			names = append(names, other.Name)
		}
	}
	return names
}
