package cluster

import (
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

// forGood is the duration of a fault that ends only with the scenario.
const forGood = time.Hour

// withDisk is a group whose process depends on a disk.
var withDisk = []groupShape{{disks: 1, uses: true}}

func (s *stage) awaitAssigned(n *node) {
	s.await("an assignment to "+n.name, func() bool { return s.assignment().Node == n.name })
}

func (s *stage) assignment() *v1alpha1.Assignment { return s.api.group("g0").Status.Assignment }

// inject starts a fault of the given kind on each node. It lasts until the scenario ends.
func (s *stage) inject(kind string, nodes ...*node) {
	for _, n := range nodes {
		s.Trace("fault  %s node=%d", kind, n.id)
		kinds[kind].do(s.Cluster, Fault{Kind: kind, Node: int(n.id), For: forGood})
	}
}

// lose isolates a node whose processes ignore the request to stop, so that they outlive its exclusion from the view.
func (s *stage) lose(n *node) {
	n.slowStops = true
	s.inject("isolate", n)
}

// stallWatches keeps the nodes' API caches as they are, while their requests still succeed.
func (s *stage) stallWatches(nodes ...*node) {
	for _, n := range nodes {
		n.cache.lag = forGood
	}
}

// pause makes the node ineligible for new groups.
func (s *stage) pause(n *node) {
	availability(s.Cluster, Fault{Node: int(n.id), For: forGood}, v1alpha1.AvailabilityPaused)
}

// recreateOn deletes the group without waiting for its finalizer, and starts a new one of the same name on the node.
func (s *stage) recreateOn(n *node) {
	s.api.remove(ref{"ResourceGroup", "g0"})
	s.specs["g0"].PreferredOwners = []string{n.name}
	s.remake(ref{"ResourceGroup", "g0"})
	s.awaitOnline(n)
}
