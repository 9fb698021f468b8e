package cluster

import (
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/lifecycle"
)

// mixedCluster returns a settled cluster of three nodes in which node 3 has a protected process and an unprotected one.
func mixedCluster(ptpl bool) (*Cluster, error) {
	for seed := uint64(1); seed <= 500; seed++ {
		c := New(Options{Seed: seed, Freeze: true})
		fenced := !slices.ContainsFunc(c.diskList, func(d *disk) bool { return !d.enforced || d.ptpl != ptpl })
		if len(c.nodes) == 3 && len(c.groups) > 3 && fenced && c.nodes[2].guards && c.nodes[2].watchdog != ptpl && c.WitnessWait() == 0 {
			err := errors.Join(c.settle("after the start", settleLimit), c.Run(c.Now()+2*time.Second))
			if protected, others := processes(c.nodes[2]); err != nil || len(protected) > 0 && len(others) > 0 {
				return c, err
			}
		}
		c.Close()
	}
	return nil, errors.New("no seed has such a cluster")
}

// processes returns when the node's processes of failover groups started, by name.
func processes(n *node) (protected, others map[string]time.Duration) {
	protected, others = map[string]time.Duration{}, map[string]time.Duration{}
	for _, inst := range n.all() {
		switch {
		case inst.kind != lifecycle.KindProcess || shared(inst):
		case inst.protected:
			protected[inst.name] = inst.since
		default:
			others[inst.name] = inst.since
		}
	}
	return protected, others
}

// outage injects a fault of three seconds, and waits until the cluster has settled.
func outage(c *Cluster, kind string) error {
	c.Inject([]Fault{{At: c.Now(), Kind: kind, Node: 3, Other: 1, For: 3 * time.Second}})
	return errors.Join(c.Run(c.Now()+4*time.Second), c.settle("after the outage", settleLimit))
}

func TestBlackoutRestartsOnlyUnprotectedProcesses(t *testing.T) {
	c, err := mixedCluster(true)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	protected, others := processes(c.nodes[2])
	if err := outage(c, "blackout"); err != nil {
		t.Fatal(err)
	}
	protectedNow, othersNow := processes(c.nodes[2])
	if !maps.Equal(protected, protectedNow) {
		t.Errorf("the protected processes were %v, and are %v", protected, protectedNow)
	}
	for name, since := range others {
		if othersNow[name] <= since {
			t.Errorf("%s was not restarted in place: %v", name, othersNow)
		}
	}
	if err := outage(c, "isolate"); err != nil {
		t.Fatal(err)
	}
}

// S4 fails if a disk that can forget its reservations stays mounted past the self-fence deadline (O22).
func TestBlackoutUnmountsDisksWithoutPTPL(t *testing.T) {
	c, err := mixedCluster(false)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if !slices.ContainsFunc(c.nodes[2].all(), func(inst *instance) bool { return inst.kind == lifecycle.KindDisk }) {
		t.Fatal("node 3 has no disk")
	}
	if err := outage(c, "blackout"); err != nil {
		t.Fatal(err)
	}
}

func TestGuardianKillsFrozenGroupsOfADeadAgent(t *testing.T) {
	c, err := mixedCluster(true)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	n := c.nodes[2]
	c.Inject([]Fault{{At: c.Now(), Kind: "blackout", Node: 3, Other: 1, For: freezeTimeout}})
	if err := c.Run(c.Now() + 3*time.Second); err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(n.all(), func(inst *instance) bool { return inst.frozen }) {
		t.Fatal("nothing is frozen")
	}
	n.host.Crash()
	if err := c.Run(c.Now() + selfFence); err != nil {
		t.Fatal(err)
	}
	for _, inst := range n.all() {
		t.Errorf("%s is left without an agent", inst.name)
	}
}

// A restarted agent that cannot reach the API server knows its group only from the run state. A blackout stops the group, and the
// monitor starts it again by itself. The guardian must be watching when the agent then hangs (S4).
func TestGuardianWatchesAnAdoptedGroupThatRestarts(t *testing.T) {
	scenario{layout: Layout{nodes: 3, groups: bareProcess}, freeze: true, script: func(s *stage) {
		owner := s.nodes[2]
		s.api.setDown(true)
		s.CutAll()
		s.await("the stop", func() bool { return len(owner.all()) == 0 })
		owner.host.Crash()
		owner.host.Restart()
		s.pass(time.Second)
		if !owner.lease.Active {
			t.Error("the guardian does not watch a group that is about to start again")
		}
		s.Heal()
		s.await("the restart", func() bool { return len(owner.all()) > 0 })
		owner.host.Freeze()
		s.pass(3 * time.Second)
		if len(owner.all()) > 0 {
			t.Error("the process has outlived its hung agent")
		}
	}}.test(t)
}
