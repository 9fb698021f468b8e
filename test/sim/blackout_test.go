package sim

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

// freezeTimeout is the default of selfFence.freezeTimeout.
const freezeTimeout = 45 * time.Second

// blackoutTimeout is the setting for a storm: the default, or one that expires during the storm.
func blackoutTimeout(seed uint64, weights Weights) time.Duration {
	switch {
	case weights.Blackout == 0:
		return 0
	case seed%7 == 3:
		return 2 * time.Second
	}
	return freezeTimeout
}

func blackoutWeights() Weights {
	weights := DefaultWeights
	weights.Blackout, weights.BadDisk = 12, 2
	return weights
}

// TestStormBlackouts adds blackouts to the faults, in clusters that wait them out.
func TestStormBlackouts(t *testing.T) {
	runSeeds(t, blackoutWeights(), true, *seedsFlag/10)
}

// TestStormBlackoutsLostDisks checks safety only, like TestStormLostDisks.
func TestStormBlackoutsLostDisks(t *testing.T) {
	weights := DefaultWeights
	weights.Blackout, weights.LoseDisk = 12, 8
	runSeeds(t, weights, false, *seedsFlag/25)
}

// script runs the steps of a scenario and keeps the first error, so that a mutant can use the scenario too.
type script struct {
	*World
	failure error
	before  []model.Member
}

func newScript(opts Options) *script {
	if *traceFlag {
		opts.Trace = os.Stdout
	}
	s := &script{World: NewWorld(opts)}
	s.await(5*time.Second, "formation", s.whole)
	s.pass(time.Second + s.between(0, time.Second))
	for _, h := range s.Hosts {
		s.before = append(s.before, h.Status().Self)
	}
	return s
}

func (s *script) whole() bool { return s.Settled(s.All()...) }

func (s *script) pass(d time.Duration) { _ = s.Run(s.Now() + d) } // result reports a violation

func (s *script) expect(ok bool, format string, args ...any) {
	if !ok && s.failure == nil && s.Err() == nil {
		s.failure = fmt.Errorf("at %v: %s\n%s", s.Now(), fmt.Sprintf(format, args...), s.Describe())
	}
}

func (s *script) await(limit time.Duration, what string, cond func() bool) time.Duration {
	took, ok := s.RunUntil(limit, cond)
	s.expect(ok, "%s: not within %v", what, limit)
	return took
}

func (s *script) acting(ids ...model.NodeID) func() bool {
	return func() bool {
		return !slices.ContainsFunc(ids, func(id model.NodeID) bool { return !s.Host(id).Status().Acting })
	}
}

// survivors expects that exactly these hosts are still in their first generation.
func (s *script) survivors(ids ...model.NodeID) {
	var kept []model.NodeID
	for _, m := range s.before {
		if s.Host(m.ID).Status().Self == m {
			kept = append(kept, m.ID)
		}
	}
	s.expect(slices.Equal(kept, ids), "hosts %v kept their generation, want %v", kept, ids)
}

func (s *script) result() error { return errors.Join(s.Err(), s.failure) }

func eachSeed(t *testing.T, seeds uint64, scenario func(seed uint64) error) {
	t.Helper()
	for seed := uint64(1); seed <= seeds; seed++ {
		if err := scenario(seed); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

// Every host acts again within an interval and a few round trips of the network's return, in the same generation.
func TestBlackoutIsRiddenOut(t *testing.T) {
	lengths := []time.Duration{600 * time.Millisecond, 800 * time.Millisecond, time.Second, 2 * time.Second, 30 * time.Second}
	for name, opts := range map[string]Options{
		"three": {Nodes: 3}, "four": {Nodes: 4}, "five static": {Nodes: 5, StaticVotes: true},
		"three and a witness": {Nodes: 3, Witness: true}, "four and a witness": {Nodes: 4, Witness: true},
	} {
		t.Run(name, func(t *testing.T) {
			eachSeed(t, 10, func(seed uint64) error {
				opts.Seed, opts.Drift, opts.Blackout = seed, true, freezeTimeout
				s := newScript(opts)
				s.CutAll()
				s.pass(lengths[int(seed)%len(lengths)])
				s.Heal()
				s.await(300*time.Millisecond, "quorum", s.acting(s.All()...))
				s.pass(3 * time.Second)
				s.await(2*time.Second, "one view", s.whole)
				s.survivors(s.All()...)
				return s.result()
			})
		})
	}
}

// A witness that is reached over the lost network decides nothing, so both hosts resume.
func TestBlackoutHidesTheWitness(t *testing.T) {
	eachSeed(t, 5, func(seed uint64) error {
		s := newScript(Options{Seed: seed, Nodes: 2, Witness: true, Blackout: freezeTimeout})
		s.CutAll()
		s.witness().hung[0] = true
		s.pass(10 * time.Second)
		s.Calm()
		s.await(300*time.Millisecond, "quorum", s.acting(1, 2))
		s.await(5*time.Second, "one view", s.whole)
		s.survivors(1, 2)
		return s.result()
	})
}

func TestBlackoutExpires(t *testing.T) {
	for _, timeout := range []time.Duration{0, 3 * time.Second} {
		s := newScript(Options{Seed: 1, Nodes: 3, Blackout: timeout})
		s.CutAll()
		s.pass(timeout + time.Second)
		s.survivors()
		s.Heal()
		s.await(3*time.Second, "one view", s.whole)
		if err := s.result(); err != nil {
			t.Errorf("timeout %v: %v", timeout, err)
		}
	}
}

// staggeredReturn connects a majority first, and the last host 600 ms later.
func staggeredReturn(seed uint64) error {
	s := newScript(Options{Seed: seed, Nodes: 3, Blackout: freezeTimeout})
	s.CutAll()
	s.pass(5 * time.Second)
	s.Connect(1, 2)
	s.await(300*time.Millisecond, "the majority resumes", s.acting(1, 2))
	s.pass(600 * time.Millisecond)
	s.Heal()
	s.await(3*time.Second, "one view", s.whole)
	s.survivors(1, 2, 3)
	return s.result()
}

func TestR15WaitsForLateMembers(t *testing.T) { eachSeed(t, 10, staggeredReturn) }

// excludedMinority isolates a host until the others have continued without it.
func excludedMinority(seed uint64) error {
	s := newScript(Options{Seed: seed, Nodes: 3, Blackout: freezeTimeout})
	s.Isolate(3, -1)
	s.await(2*time.Second, "a view without 3", func() bool { return s.Settled(1, 2) })
	s.pass(5 * time.Second)
	s.expect(s.Host(3).Status().Blackout, "host 3 does not wait")
	s.Heal()
	s.pass(260 * time.Millisecond)
	s.await(2*time.Second, "one view", s.whole)
	s.survivors(1, 2)
	return s.result()
}

func TestR13ExcludedNodeNeverResumes(t *testing.T) { eachSeed(t, 10, excludedMinority) }

// keptUnusedView cuts the coordinator off just as it installs a view. A rebooted member has raised that view's number above the one
// in which the others continue, so they could still adopt it afterwards.
func keptUnusedView(seed uint64) error {
	s := newScript(Options{Seed: seed, Nodes: 5, StaticVotes: true, Blackout: freezeTimeout})
	s.Host(5).PowerOff()
	s.await(2*time.Second, "a view without 5", func() bool { return s.Settled(1, 2, 3, 4) })
	s.Host(5).PowerOn()
	rest := []model.NodeID{2, 3, 4}
	s.await(3*time.Second, "host 1 installs a view with 5", func() bool {
		if len(s.Host(1).Status().Proposal) == 5 {
			for _, id := range rest {
				s.CutOneWay(1, id, -1)
			}
		}
		return s.Host(1).Status().View.Has(5)
	})
	s.cutApart([]model.NodeID{1, 5}, rest)
	s.await(3*time.Second, "a view of the others", func() bool { return s.Settled(rest...) })
	s.Heal()
	s.await(5*time.Second, "one view", s.whole)
	s.survivors(rest...)
	return s.result()
}

func TestR13aOnlyAnActingViewIsKept(t *testing.T) { eachSeed(t, 5, keptUnusedView) }

// The others resume, and exclude the dead host after the usual detection time, counted from the network's return.
func TestHostDiesInBlackout(t *testing.T) {
	eachSeed(t, 6, func(seed uint64) error {
		s := newScript(Options{Seed: seed, Nodes: 3, Blackout: freezeTimeout})
		dead := model.NodeID(1 + seed%3)
		others := slices.DeleteFunc(s.All(), func(id model.NodeID) bool { return id == dead })
		s.CutAll()
		s.pass(3 * time.Second)
		s.Host(dead).PowerOff()
		s.Heal()
		s.await(1300*time.Millisecond, "a view without the dead host", func() bool { return s.actWithout(dead) })
		s.survivors(others...)
		return s.result()
	})
}

// Host 2 may have continued with host 3 before it rebooted, so host 1 has no proof. It must not keep host 2 waiting.
func TestR14YieldsToANewView(t *testing.T) {
	eachSeed(t, 3, func(seed uint64) error {
		s := newScript(Options{Seed: seed, Nodes: 3, Blackout: freezeTimeout})
		s.CutAll()
		s.pass(2 * time.Second)
		s.Host(3).PowerOff()
		s.Host(2).PowerOff()
		s.Host(2).PowerOn()
		s.pass(2 * time.Second)
		s.Heal()
		s.await(3500*time.Millisecond, "a view of 1 and 2", func() bool { return s.Settled(1, 2) })
		s.survivors()
		return s.result()
	})
}

// Forced quorum proves nothing about what the other hosts have done.
func TestR14ForcedQuorumEndsTheGeneration(t *testing.T) {
	s := newScript(Options{Seed: 1, Nodes: 3, Blackout: freezeTimeout})
	s.Isolate(3, -1)
	s.pass(3 * time.Second)
	s.Host(1).PowerOff()
	s.Host(2).PowerOff()
	h := s.Host(3)
	h.step(func(now time.Duration) { s.expect(h.machine.Force(now) == nil, "forcing was refused") })
	s.await(2*time.Second, "quorum", s.acting(3))
	s.survivors()
	if err := s.result(); err != nil {
		t.Fatal(err)
	}
}

func TestAgentRestartsInBlackout(t *testing.T) {
	s := newScript(Options{Seed: 1, Nodes: 3, Blackout: freezeTimeout})
	s.CutAll()
	s.pass(2 * time.Second)
	for _, h := range s.Hosts {
		h.Crash()
		h.Restart()
	}
	s.Host(3).Abandon()
	s.Heal()
	s.await(3*time.Second, "one view", s.whole)
	s.survivors(1, 2)
	if err := s.result(); err != nil {
		t.Fatal(err)
	}
}

// The same power cuts are handled with and without the wait. With a witness, the survivors pass through a blackout.
func TestBlackoutDoesNotDelayFailovers(t *testing.T) {
	for _, opts := range []Options{{Nodes: 3}, {Nodes: 2, Witness: true}, {Nodes: 3, WitnessOnly: true}} {
		const seeds = 10
		var total [2]time.Duration
		for i, timeout := range []time.Duration{0, freezeTimeout} {
			eachSeed(t, seeds, func(seed uint64) error {
				opts.Seed, opts.Blackout = seed, timeout
				s := newScript(opts)
				dead := max(1, s.Host(1).Status().Witness.Holder)
				s.Host(dead).PowerOff()
				total[i] += s.await(4*time.Second, "a view without the dead host", func() bool { return s.actWithout(dead) })
				return s.result()
			})
		}
		if slower := (total[1] - total[0]) / seeds; slower > 10*time.Millisecond {
			t.Errorf("%+v: a failover takes %v longer", opts, slower)
		}
	}
}

// The settings and tolerances of docs/concepts/quorum.md: a shorter loss of all heartbeats costs no node its lease.
func TestHeartbeatTolerance(t *testing.T) {
	for name, tc := range map[string]struct {
		interval, latency, tolerated time.Duration
		threshold                    int
	}{
		"default":          {interval: 250 * time.Millisecond, threshold: 4, tolerated: 490 * time.Millisecond},
		"fast":             {interval: 20 * time.Millisecond, threshold: 8, tolerated: 100 * time.Millisecond},
		"virtual machines": {interval: 500 * time.Millisecond, threshold: 14, tolerated: 5 * time.Second},
		"stretched":        {interval: 500 * time.Millisecond, threshold: 10, tolerated: 3 * time.Second, latency: 100 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			eachSeed(t, 30, func(seed uint64) error {
				s := newScript(Options{Seed: seed, Nodes: 3, Drift: true})
				s.cfg.Interval, s.cfg.Threshold = tc.interval, tc.threshold
				s.setConfig(0)
				s.pass(2 * time.Second)
				s.net.latency = tc.latency
				s.pass(2*time.Second + s.between(0, tc.interval))
				s.interrupt(tc.tolerated, seed%2 == 0)
				s.pass(s.cfg.Hold())
				s.survivors(1, 2, 3)
				return s.result()
			})
		})
	}
}

// interrupt cuts all links, or stalls all hosts, for a while.
func (s *script) interrupt(d time.Duration, stall bool) {
	if !stall {
		s.CutAll()
	}
	for _, h := range s.Hosts {
		if stall {
			h.Freeze()
		}
	}
	s.pass(d)
	s.Calm()
}
