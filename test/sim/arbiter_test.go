package sim

import (
	"cmp"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/reservation"
)

const (
	distantRoundTrip = 500 * time.Millisecond
	distantInterval  = 6 * distantRoundTrip
)

// distantWorld is a settled cluster whose arbiter is 500 ms away. Its holder always has a new state to save.
func distantWorld(t *testing.T, seed uint64, nodes int) *World {
	t.Helper()
	w := NewWorld(Options{
		Seed: seed, Nodes: nodes, Drift: true, StaticVotes: seed%2 == 0, Blackout: 45 * time.Second,
		Witness: true, WitnessRoundTrip: distantRoundTrip, WitnessInterval: distantInterval,
	})
	within(t, w, 10*distantInterval, "the arbiter votes", func() bool { return w.Settled(w.All()...) })
	var change func()
	change = func() {
		if id := w.holder(); id != 0 && !w.Host(id).busy {
			h := w.Host(id)
			h.step(func(now time.Duration) { h.machine.SetState(uint64(w.Now()), now) })
		}
		w.After(2*time.Second, change)
	}
	change()
	return w
}

func TestR8kDistantVoteNeverLapses(t *testing.T) {
	for seed := range uint64(6) {
		w := distantWorld(t, seed, 2+2*int(seed%3))
		holder := w.holder()
		if after, lapsed := w.RunUntil(time.Minute, func() bool { return !w.Host(holder).Status().Witness.Holding }); lapsed || w.Err() != nil {
			t.Fatalf("seed %d: the vote lapsed after %v: %v", seed, after, w.Err())
		}
	}
}

func TestR8kDistantFailover(t *testing.T) {
	for fault, limit := range map[string]time.Duration{"holder dies": 7 * distantInterval, "other dies": 3 * distantInterval, "split": 3 * distantInterval} {
		t.Run(fault, func(t *testing.T) {
			var worst time.Duration
			for seed := range uint64(20) {
				w := distantWorld(t, seed, 2)
				run(t, w, w.between(5*time.Second, 15*time.Second))
				survivor := w.holder()
				if fault == "holder dies" {
					survivor = 3 - survivor
				}
				if fault == "split" {
					w.cutPair(1, 2)
				} else {
					w.Host(3 - survivor).PowerOff()
				}
				alone := func() bool { return w.actingIn([]model.NodeID{survivor}) }
				worst = max(worst, within(t, w, limit, "the survivor acts alone", alone))
				run(t, w, 30*time.Second)
				if !alone() || w.Host(survivor).Status().Self.Generation != 1 {
					t.Fatalf("seed %d: the survivor has lost quorum\n%s", seed, w.Describe())
				}
			}
			t.Logf("worst %v", worst)
		})
	}
}

// intervalStorm changes the interval back and forth during faults. Hosts learn of each change up to 8 s apart.
func intervalStorm(seed uint64) error {
	w := NewWorld(Options{
		Seed: seed, Nodes: 2 + int(seed%3), Drift: true, StaticVotes: seed%2 == 0,
		Witness: true, WitnessRoundTrip: 10 * time.Millisecond, WitnessInterval: distantInterval,
	})
	settle := func() error {
		if _, ok := w.RunUntil(time.Minute, func() bool { return w.Settled(w.All()...) }); !ok {
			return cmp.Or(w.Err(), fmt.Errorf("L1: no acting view of all hosts\n%s", w.Describe()))
		}
		return nil
	}
	if err := settle(); err != nil {
		return err
	}
	weights := DefaultWeights
	weights.NewWitness, weights.Reconfig, weights.Split = 0, 0, 30
	w.Storm(35*time.Second, 4*time.Second, weights)
	for _, interval := range []time.Duration{100 * time.Millisecond, distantInterval, 250 * time.Millisecond} {
		w.SetWitnessInterval(interval, 8*time.Second)
		if err := w.Run(w.Now() + 12*time.Second); err != nil {
			return err
		}
	}
	w.Calm()
	return settle()
}

func TestR8kIntervalChanges(t *testing.T) {
	for i := range *seedsFlag / 40 {
		seed := *firstFlag - 1 + i
		if err := intervalStorm(seed); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

// A node that has missed a vote record must not get quorum from an arbiter that has lost that record.
func TestR8lLostData(t *testing.T) {
	w := witnessWorld(t, Options{Nodes: 2})
	w.Host(2).PowerOff()
	within(t, w, 3*time.Second, "1 alone", func() bool { return w.Host(1).Status().Committed.Total() == 1 })
	w.cutPair(1, 2)
	d := w.witness()
	d.failed[1] = true
	d.identity, d.array = 0, reservation.Array{}
	clear(d.slots)
	w.Host(2).PowerOn()
	if _, acts := w.RunUntil(10*time.Second, func() bool { return w.Host(2).Status().Acting }); acts || w.Err() != nil {
		t.Fatalf("2 acts with the vote of an empty arbiter: %v", w.Err())
	}
	w.Calm()
	within(t, w, 8*time.Second, "the arbiter votes again", func() bool { return w.Settled(1, 2) })
}

// A holder that has excluded itself (R17) stays away until the other node has won the distant arbiter.
func TestR8kExcludedHolderWaitsForTheTakeover(t *testing.T) {
	w := distantWorld(t, 1, 2)
	w.cfg.ExcludeBlockers = true
	w.setConfig(0)
	holder, other := w.holder(), 3-w.holder()
	for range 40 {
		run(t, w, time.Second)
		if w.actingIn([]model.NodeID{other}) {
			return
		}
		for _, h := range w.Hosts { // the holder waits for itself too, as it does with a full disk
			h.step(func(now time.Duration) { h.machine.SetWait("test", membership.Wait{For: []model.NodeID{holder}}, now) })
		}
	}
	t.Fatalf("the other node never acted alone\n%s", w.Describe())
}
