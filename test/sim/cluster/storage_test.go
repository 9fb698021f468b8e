package cluster

import (
	"maps"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/lifecycle"
)

// mountedCluster returns a settled cluster whose hosts can reset themselves, and one of its mounts that may move.
func mountedCluster(t *testing.T) (*Cluster, *instance) {
	t.Helper()
	for seed := range uint64(100) {
		c := New(Options{Seed: seed})
		t.Cleanup(c.Close)
		if !c.sysRq || len(c.nodes) < 3 {
			continue
		}
		if err := c.settle("before the fault", 10*time.Second); err != nil {
			t.Fatal(err)
		}
		for _, n := range c.nodes {
			for _, inst := range n.all() {
				if inst.kind == lifecycle.KindDisk {
					return c, inst
				}
			}
		}
	}
	t.Fatal("no seed has such a cluster")
	return nil, nil
}

func (c *Cluster) running() map[*instance]bool {
	all := map[*instance]bool{}
	for _, n := range c.nodes {
		for _, inst := range n.all() {
			all[inst] = true
		}
	}
	return all
}

// TestArrayOutage is O27 and O28: when all hosts lose the array for longer than every timeout, nothing stops, moves or resets.
func TestArrayOutage(t *testing.T) {
	c, mount := mountedCluster(t)
	if err := c.Run(c.Now() + 5*time.Second); err != nil { // failbacks end
		t.Fatal(err)
	}
	before := c.running()
	pauseStorage(c, Fault{For: 40 * time.Second})
	if err := c.Run(c.Now() + 39*time.Second); err != nil {
		t.Fatal(err)
	}
	if g := mount.node.agent.groups[mount.group]; g.report.Failover == nil {
		t.Errorf("the owner asks for no failover:\n%s", c.describe())
	}
	if err := c.Run(c.Now() + 10*time.Second); err != nil {
		t.Fatal(err)
	}
	if !maps.Equal(before, c.running()) || c.check.settled() != "" {
		t.Errorf("the outage has stopped or moved something:\n%s", c.describe())
	}
}

// TestHostLosesStorage is O28: a host whose I/O hangs for ever gives its group away, with S1 and S2 checked throughout.
func TestHostLosesStorage(t *testing.T) {
	c, mount := mountedCluster(t)
	mount.node.ioHung = true
	_, moved := c.RunUntil(45*time.Second, func() bool {
		newest := mount.disk.newest
		return newest.node != mount.node && newest.node.instances[newest.resource] == newest
	})
	if !moved || c.Err() != nil {
		t.Fatalf("moved %t, %v:\n%s", moved, c.Err(), c.describe())
	}
	c.Calm() // what the host had queued now reaches the array
	if err := c.settle("after the fault", settleLimit); err != nil {
		t.Fatal(err)
	}
}
