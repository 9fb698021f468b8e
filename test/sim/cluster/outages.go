package cluster

import (
	"time"

	"github.com/quorate/quorate/test/sim"
)

// blackout cuts all links between the hosts. With amount=1 they lose the API server too.
func blackout(c *Cluster, f Fault) {
	c.cutLinks(f, func(int, int) bool { return true }, -1)
	if f.Amount == 1 {
		c.onAllHosts(f, apiCut)
	}
}

// onAllHosts injects a fault of one host into every host.
func (c *Cluster) onAllHosts(f Fault, do func(*Cluster, Fault)) {
	for _, n := range c.nodes {
		f.Node = int(n.id)
		do(c, f)
	}
}

// blockMesh blocks a host's TCP connections to the other agents. Heartbeats and the API server are not affected.
func blockMesh(c *Cluster, f Fault) {
	n := c.host(f)
	n.meshBlocked = true
	c.After(f.For*time.Duration(1+f.Amount), func() { n.meshBlocked = false })
}

// slowDisk adds amount milliseconds to each write to a host's state disk.
func slowDisk(c *Cluster, f Fault) {
	c.disturbStateDisk(f, sim.DiskFault{Delay: time.Duration(f.Amount) * time.Millisecond})
}

func (c *Cluster) disturbStateDisk(f Fault, fault sim.DiskFault) {
	n := c.host(f)
	n.setStateDisk(fault)
	c.After(f.For, func() { n.setStateDisk(sim.DiskFault{}) })
}

// disturbStateDisks gives all hosts the same fault, as when they share a datastore.
func (c *Cluster) disturbStateDisks(f Fault, fault sim.DiskFault) {
	c.onAllHosts(f, func(c *Cluster, f Fault) { c.disturbStateDisk(f, fault) })
}

// pauseStorage holds all commands to all disks of the array, as the failover of a storage controller does.
func pauseStorage(c *Cluster, f Fault) {
	for _, d := range c.diskList {
		d.setHung(true)
		c.After(f.For*time.Duration(1+f.Amount), func() { d.setHung(false) })
	}
}

// hangIO queues all of one host's disk commands on that host, as queue_if_no_path does. Without a duration it lasts until the calm.
func hangIO(c *Cluster, f Fault) {
	n := c.host(f)
	n.ioHung = true
	if f.For > 0 {
		c.After(f.For*time.Duration(1+f.Amount), n.releaseIO)
	}
}

func (n *node) releaseIO() {
	queued := n.queuedIO
	n.ioHung, n.queuedIO = false, nil
	for _, send := range queued {
		send()
	}
}

// managersDie ends both managers and leaves the API server running.
func managersDie(c *Cluster, f Fault) {
	for i := range c.managers {
		f.Node = i
		managerDie(c, f)
	}
}

// controlPlaneDies cuts the power of a host that also runs the API server and the managers. With amount=1 another API server takes
// over after a quarter of the time.
func controlPlaneDies(c *Cluster, f Fault) {
	powerOut(c, f)
	managersDie(c, f)
	if f.Amount == 1 {
		f.For /= 4
	}
	apiDown(c, f)
}
