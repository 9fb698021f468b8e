package cluster

import (
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/sim"
)

// Layout is the cluster of a directed scenario. Its hosts guard addresses and have no watchdog or SysRq, so no reset hides a
// violation. Its disks enforce reservations. Failover groups start offline, and prefer the nodes with the highest ids.
type Layout struct {
	// managerHost names the node that runs the managers, if any.
	managerHost string

	nodes    int
	autonomy bool
	// witness adds a witness with slow writes, and fixes the votes.
	witness bool
	groups  []groupShape
	// mixed is Options.Mixed.
	mixed bool
	// balanced adds a LoadBalanced group.
	balanced bool
	// noCatchUp lets the agents trust a status as soon as an outage has ended, as they do later if a fault lasts.
	noCatchUp bool
	// noHints is Options.noHints.
	noHints bool
	// gateway runs the check of the client network; see gateway.go.
	gateway bool
	// clockError is added to the times that the agents report, on every host but the last.
	clockError time.Duration
}

func (l *Layout) configure(c *Cluster, world *sim.Options) {
	c.autonomy, c.many, c.sysRq = l.autonomy, 0, false
	world.Nodes, world.Networks, world.StaticVotes, world.Witness, world.WitnessOnly = l.nodes, 1, l.witness, l.witness, false
	world.SlowSaves = slowSaves
}

func (l *Layout) makeGroups(c *Cluster) {
	spec := v1alpha1.ResourceGroupSpec{DesiredState: v1alpha1.DesiredOffline, Failback: v1alpha1.Failback{Policy: v1alpha1.FailbackNever}}
	for _, n := range slices.Backward(c.nodes) {
		spec.PreferredOwners = append(spec.PreferredOwners, n.name)
	}
	for i, shape := range l.groups {
		c.addGroup(i, spec, shape, true, func() bool { return true })
	}
	if l.balanced {
		c.makeBalanced()
	}
}

// glitch draws whether an operation fails or is slow by itself. That never happens in a directed scenario.
func (c *Cluster) glitch(p float64) bool { return c.opts.Layout == nil && c.Chance(p) }
