package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
)

var diskFaults = map[string]DiskFault{
	"slow": {Delay: time.Second}, "very slow": {Delay: 5 * time.Second}, "hung": {Hangs: true}, "failing": {Fails: true},
}

// mustSurvive fails the run as soon as one of the hosts loses its generation, which would stop its groups.
func mustSurvive(w *World, ids ...model.NodeID) {
	before := map[model.NodeID]model.Member{}
	for _, id := range ids {
		before[id] = w.Host(id).Status().Self
	}
	w.SetObserver(func() {
		for _, id := range ids {
			if h := w.Host(id); h.On() && h.Status().Self != before[id] {
				w.fail("host %d lost quorum", id)
			}
		}
	})
}

func except(ids []model.NodeID, id model.NodeID) []model.NodeID {
	return slices.DeleteFunc(ids, func(other model.NodeID) bool { return other == id })
}

// TestHostDiesBesideBadDisks: the survivors keep quorum and act without the dead host as fast as with healthy disks.
func TestHostDiesBesideBadDisks(t *testing.T) {
	for name, fault := range diskFaults {
		for _, opts := range []Options{{Nodes: 3}, {Nodes: 5}, {Nodes: 3, StaticVotes: true}, {Nodes: 2, Witness: true}, {Nodes: 4, Witness: true}} {
			t.Run(fmt.Sprintf("%s, %d nodes, static %t", name, opts.Nodes, opts.StaticVotes), func(t *testing.T) {
				for victim := model.NodeID(1); int(victim) <= opts.Nodes; victim++ {
					for bad := range opts.Nodes { // each survivor, then all of them
						opts.Seed++
						w := calmWorld(t, opts)
						run(t, w, w.between(time.Second, 2*time.Second))
						survivors := except(w.All(), victim)
						for i, id := range survivors {
							if i == bad || bad == len(survivors) {
								w.Host(id).SetDisk(fault)
							}
						}
						mustSurvive(w, survivors...)
						w.Host(victim).PowerOff()
						within(t, w, promise+agreed+w.WitnessWait()/2, "failover", func() bool { return w.actWithout(victim) })
						run(t, w, 8*time.Second)
						w.Host(victim).PowerOn()
						run(t, w, 8*time.Second)
						w.Calm()
						within(t, w, 10*time.Second, "recovery", func() bool { return w.Settled(w.All()...) })
					}
				}
			})
		}
	}
}

// TestHostRejoinsBesideHungDisk: a hung disk does not keep a rebooted host out, even on the coordinator.
func TestHostRejoinsBesideHungDisk(t *testing.T) {
	for _, hung := range []model.NodeID{1, 2} {
		w := calmWorld(t, Options{Seed: 1, Nodes: 3})
		run(t, w, time.Second)
		mustSurvive(w, 1, 2)
		w.Host(hung).SetDisk(DiskFault{Hangs: true})
		w.Host(3).PowerOff()
		run(t, w, 3*time.Second)
		w.Host(3).PowerOn()
		within(t, w, 3*time.Second, "rejoin", func() bool { return w.Host(3).Status().Acting })
		run(t, w, 5*time.Second)
	}
}

// TestMemberBehind: a member whose disk cannot reserve the new view's number is reported as behind, but only after it has stopped
// acting in its old view.
func TestMemberBehind(t *testing.T) {
	for seed := range uint64(10) {
		w := calmWorld(t, Options{Seed: seed + 1, Nodes: 3})
		run(t, w, time.Second)
		mustSurvive(w, 2, 3)
		w.Host(2).SetDisk(DiskFault{Fails: true})
		w.Host(1).PowerOff()
		run(t, w, 3*time.Second)
		w.Host(1).PowerOn()
		var lastActed time.Duration
		within(t, w, 6*time.Second, "node 2 is behind", func() bool {
			if w.Host(2).Status().Acting {
				lastActed = w.Now()
			}
			return slices.ContainsFunc(w.Host(3).Status().Peers, func(p membership.PeerStatus) bool { return p.ID == 2 && p.Behind })
		})
		if heard := w.Host(3).Truly(w.Host(3).Status().Peers[1].LastHeard); heard <= lastActed {
			t.Errorf("seed %d: node 2 counts as behind by a heartbeat at %v, but it acted until %v", seed+1, heard, lastActed)
		}
	}
}

// TestAgentRestartsOnBadDisk: the next process resumes with the changes that the disk has not taken yet.
func TestAgentRestartsOnBadDisk(t *testing.T) {
	for name, fault := range diskFaults {
		t.Run(name, func(t *testing.T) {
			w := calmWorld(t, Options{Seed: 1, Nodes: 3})
			run(t, w, time.Second)
			mustSurvive(w, 1, 2)
			w.Host(1).SetDisk(fault)
			w.Host(3).PowerOff()
			for range 5 {
				run(t, w, 1500*time.Millisecond)
				w.Host(1).Crash()
				w.Host(1).Restart()
			}
			w.Host(1).SetDisk(DiskFault{})
			within(t, w, 6*time.Second, "recovery", func() bool { return w.Settled(1, 2) })
		})
	}
}

// TestVoterLeavesOnSlowDisk: the only voter of two goes on granting until the other has its vote.
func TestVoterLeavesOnSlowDisk(t *testing.T) {
	for _, slow := range []model.NodeID{1, 2} {
		w := calmWorld(t, Options{Seed: 1, Nodes: 2})
		mustSurvive(w, 2)
		w.Host(slow).SetDisk(DiskFault{Delay: 2 * time.Second})
		w.Host(1).step(w.Host(1).machine.Leave)
		within(t, w, 15*time.Second, "handover", func() bool { return !w.Host(1).On() && w.Settled(2) })
	}
}

func TestStormBadDisks(t *testing.T) {
	weights := DefaultWeights
	weights.BadDisk, weights.Reboot = 40, 12
	runSeeds(t, weights, true, *seedsFlag/2)
}

// TestStormMixedAgents upgrades and rolls back agents between writing in the background and writing before they send.
func TestStormMixedAgents(t *testing.T) {
	weights := DefaultWeights
	weights.BadDisk, weights.SwapAgent = 20, 20
	runSeeds(t, weights, true, *seedsFlag/5)
}

// TestAgentRestartsAfterWithdrawnRecord: a failed write leaves a tentative record on the disk, and the agent withdraws that
// record when its view ends. The next agent must not take it back, because the record needs grants that the lease did not.
func TestAgentRestartsAfterWithdrawnRecord(t *testing.T) {
	for _, opts := range []Options{{Nodes: 3}, {Nodes: 4}, {Nodes: 5}} {
		for range 8 { // a failed write reaches the disk only sometimes
			opts.Seed++
			w := calmWorld(t, opts)
			for id := model.NodeID(opts.Nodes); id > 2; id-- {
				w.Host(id).PowerOff()
				run(t, w, 3*time.Second)
			}
			mustSurvive(w, 1)
			w.Host(1).SetDisk(DiskFault{Fails: true})
			w.Host(3).PowerOn()
			within(t, w, 3*time.Second, "rejoin", func() bool { return w.Host(3).Status().Acting })
			w.Host(3).PowerOff()
			within(t, w, 2*time.Second, "failover", func() bool { st := w.Host(1).Status(); return st.Acting && !st.View.Has(3) })
			w.Host(1).Crash()
			w.Host(1).Restart()
			// Of two voters the first decides alone, unless the record with three voters binds it.
			w.Host(2).PowerOff()
			run(t, w, 3*time.Second)
			w.Calm()
			within(t, w, 15*time.Second, "recovery", func() bool { return w.Settled(w.All()...) })
		}
	}
}

// crashBeforeTheWrite ends a generation while the state disk hangs, and restarts the agent. The others still carry its view.
func crashBeforeTheWrite(seed uint64) error {
	s := newScript(Options{Seed: seed, Nodes: 3, Blackout: freezeTimeout})
	s.CutAll()
	s.pass(2 * time.Second)
	h := s.Host(3)
	h.SetDisk(DiskFault{Hangs: true})
	h.Abandon()
	for range 1 + seed%3 {
		h.Crash()
		h.Restart()
	}
	s.Calm()
	s.await(5*time.Second, "one view", s.whole)
	s.survivors(1, 2)
	return s.result()
}

func TestR12aEndedGenerationStaysEnded(t *testing.T) { eachSeed(t, 20, crashBeforeTheWrite) }
