package snapshot

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

// ShuttingDown reports whether the node has announced a shutdown that ends the given generation. After a reboot the announcement
// stays in the status until the agent replaces it, but it does not apply to the new generation.
func ShuttingDown(n *v1alpha1.Node, generation model.Generation) bool {
	a := n.Status.Agent
	return a != nil && a.Shutdown != nil && a.Shutdown.InProgress && int64(generation) <= a.Generation
}

// ShutDownAsPlanned reports whether the node's generation that was last seen in a view ends, or ended, in a planned shutdown. nodes are
// all Nodes of the cluster: a peer may know of a shutdown that the node itself could not report.
func ShutDownAsPlanned(n *v1alpha1.Node, nodes []*v1alpha1.Node) bool {
	departure := v1alpha1.AgentDeparture{ID: n.Status.ID, Generation: n.Status.Generation}
	return ShuttingDown(n, model.Generation(n.Status.Generation)) || slices.ContainsFunc(nodes, func(other *v1alpha1.Node) bool {
		a := other.Status.Agent
		return a != nil && a.Shutdown != nil && slices.Contains(a.Shutdown.Departures, departure)
	})
}

func memberShuttingDown(n *v1alpha1.Node, view *model.View) bool {
	generation, member := view.Generation(model.NodeID(n.Status.ID))
	return member && ShuttingDown(n, generation)
}

// lastShutdown returns the generation that, by the node's own report, last ended in a planned shutdown, or 0.
func lastShutdown(n *v1alpha1.Node) model.Generation {
	if a := n.Status.Agent; a != nil && a.Shutdown != nil {
		for _, departure := range a.Shutdown.Departures {
			if departure.ID == n.Status.ID {
				return model.Generation(departure.Generation)
			}
		}
	}
	return 0
}
