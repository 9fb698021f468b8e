//go:build mutation

package cluster

import (
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

// forGood is the duration of a fault that ends only with the scenario.
const forGood = time.Hour

// Groups whose process depends on an address or a disk.
var (
	withAddress = []groupShape{{address: true, uses: true}}
	withDisk    = []groupShape{{disks: 1, uses: true}}
)

func (s *stage) awaitAssigned(n *node) {
	s.await("an assignment to "+n.name, func() bool { return s.assignment().Node == n.name })
}

// inSession reports whether the node's disk says that it follows a journal.
func (n *node) inSession() bool { return n.kept() != nil && n.kept().Pending }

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

// takeOffline stops the group, and lets every cache and copy learn that.
func (s *stage) takeOffline() {
	s.want(v1alpha1.DesiredOffline)
	s.await("g0 offline", func() bool {
		return s.assignment().Node == "" && len(s.assignment().Unproven) == 0 && s.api.group("g0").Status.State == v1alpha1.GroupOffline
	})
	s.pass(time.Second)
}

// pause makes the node ineligible for new groups.
func (s *stage) pause(n *node) {
	availability(s.Cluster, Fault{Node: int(n.id), For: forGood}, v1alpha1.AvailabilityPaused)
}
