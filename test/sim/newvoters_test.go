package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
)

// reinstalls are the weights of a storm in which hosts often lose their votes, and return with empty disks.
func reinstalls() Weights {
	weights := DefaultWeights
	weights.Reinstall, weights.Isolate, weights.Leave = 30, 25, 6
	return weights
}

// TestStormReinstalls also requires that the cluster recovers, because no voter loses its record.
func TestStormReinstalls(t *testing.T) {
	runSeeds(t, reinstalls(), true, *seedsFlag/5)
}

// setVotes configures the same number of votes for each of the hosts.
func (w *World) setVotes(hosts []*Host, votes int) {
	w.cfg.Nodes = slices.Clone(w.cfg.Nodes)
	for _, h := range hosts {
		w.cfg.Nodes[h.id-1] = membership.NodeConfig{ID: h.id, Votes: votes}
	}
	w.setConfig(0)
}

// joinWithoutRecords shrinks the cluster to the old hosts. It then lets the others join at the same moment with empty
// disks, as new or reinstalled hosts do.
func joinWithoutRecords(t *testing.T, w *World, old, joining []*Host) {
	t.Helper()
	w.setVotes(joining, 0)
	run(t, w, 2*time.Second)
	for _, h := range joining {
		h.PowerOff()
		h.disk = h.remembered()
		w.check.lostDisk(h)
		run(t, w, 3*time.Second)
	}

	w.setVotes(joining, 1)
	for _, h := range joining {
		w.Isolate(h.id, -1)
		h.PowerOn()
	}
	run(t, w, 3*time.Second)
	w.Heal()
	run(t, w, 5*time.Second)

	for _, h := range old {
		requireQuorumKept(t, h)
	}
	for _, h := range w.Hosts {
		if s := h.Status(); !s.Acting || s.Committed == nil || !slices.Equal(s.Committed.Voters, w.All()) {
			t.Fatalf("host %d does not act under a record of all hosts\n%s", h.id, w.Describe())
		}
	}
}

// TestR11aNewVotersKeepQuorum tries every division of two to five hosts into old and joining ones.
func TestR11aNewVotersKeepQuorum(t *testing.T) {
	for name, opts := range quorumModes {
		for opts.Nodes = 2; opts.Nodes <= 5; opts.Nodes++ {
			for opts.Seed = 1; opts.Seed < 1<<opts.Nodes-1; opts.Seed++ {
				isOld := func(id model.NodeID) bool { return opts.Seed>>(id-1)&1 == 1 }
				t.Run(fmt.Sprintf("%s/%0*b", name, opts.Nodes, opts.Seed), func(t *testing.T) {
					w := calmWorld(t, opts)
					old := slices.DeleteFunc(slices.Clone(w.Hosts), func(h *Host) bool { return !isOld(h.id) })
					joining := slices.DeleteFunc(slices.Clone(w.Hosts), func(h *Host) bool { return isOld(h.id) })
					joinWithoutRecords(t, w, old, joining)
				})
			}
		}
	}
}

// TestR11aForcedQuorum forces quorum on the only host that has kept its disk. The others are already waiting to join.
func TestR11aForcedQuorum(t *testing.T) {
	for _, survivor := range []model.NodeID{1, 2, 3} {
		w := calmWorld(t, Options{Nodes: 3})
		for _, h := range w.Hosts {
			h.PowerOff()
			if h.id != survivor {
				h.disk = h.remembered()
				w.check.lostDisk(h)
			}
			h.PowerOn()
		}
		run(t, w, 3*time.Second)

		if err := (&voting{w}).act("force", w.Host(survivor)); err != nil {
			t.Fatal(err)
		}
		within(t, w, 3*time.Second, "a record of all hosts", func() bool { return w.Settled(w.All()...) })
		if w.Host(survivor).Status().Committed.Forced {
			t.Errorf("host %d is still forced\n%s", survivor, w.Describe())
		}
	}
}
