package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

// quorumModes are all ways of counting votes.
var quorumModes = map[string]Options{
	"dynamic":         {},
	"dynamic witness": {Witness: true},
	"static":          {StaticVotes: true},
	"static witness":  {StaticVotes: true, Witness: true},
	"disk only":       {Witness: true, WitnessOnly: true},
}

// eachQuorumMode runs a test on settled clusters of two to four nodes, in every way of counting votes.
func eachQuorumMode(t *testing.T, test func(*testing.T, *World)) {
	t.Helper()
	for name, opts := range quorumModes {
		for opts.Nodes = 2; opts.Nodes <= 4; opts.Nodes++ {
			t.Run(fmt.Sprintf("%s/%d", name, opts.Nodes), func(t *testing.T) {
				for opts.Seed = range uint64(12) {
					w := calmWorld(t, opts)
					run(t, w, 3*time.Second+time.Duration(opts.Seed)*23*time.Millisecond)
					test(t, w)
				}
			})
		}
	}
}

// chosen is a host that depends on the seed, so that every role is tried.
func (w *World) chosen() *Host { return w.Hosts[int(w.opts.Seed)%len(w.Hosts)] }

func beginLeave(t *testing.T, h *Host) {
	t.Helper()
	if h.busy {
		within(t, h.w, time.Second, "the end of a write", func() bool { return !h.busy })
	}
	h.step(h.machine.Leave)
}

func requireQuorumKept(t *testing.T, h *Host) {
	t.Helper()
	if s := h.Status(); !s.Acting || s.Self.Generation != 1 {
		t.Fatalf("seed %d: host %d lost quorum\n%s", h.w.opts.Seed, h.id, h.w.Describe())
	}
}

func requireAllReturn(t *testing.T, w *World) {
	t.Helper()
	within(t, w, 2*time.Second, "all leave", func() bool { return !slices.ContainsFunc(w.Hosts, (*Host).On) })
	for _, h := range w.Hosts {
		h.PowerOn()
	}
	within(t, w, 10*time.Second, "all return", func() bool { return w.Settled(w.All()...) })
}

func TestLeaveAllAtOnce(t *testing.T) {
	eachQuorumMode(t, func(t *testing.T, w *World) {
		for _, h := range w.Hosts {
			beginLeave(t, h)
		}
		requireAllReturn(t, w)
	})
}

// The host that needs longest to stop its groups keeps quorum until it is done.
func TestLeaveSlowestKeepsQuorum(t *testing.T) {
	eachQuorumMode(t, func(t *testing.T, w *World) {
		slowest := w.chosen()
		for _, h := range w.Hosts {
			if h != slowest {
				beginLeave(t, h)
			}
		}
		run(t, w, 5*time.Second)
		requireQuorumKept(t, slowest)
		beginLeave(t, slowest)
		requireAllReturn(t, w)
	})
}

// Any one host can leave, the witness holder included, unless the others can never be quorate without it.
func TestLeaveAnyOne(t *testing.T) {
	eachQuorumMode(t, func(t *testing.T, w *World) {
		leaver := w.chosen()
		beginLeave(t, leaver)
		run(t, w, 5*time.Second)
		onlyVote := w.opts.StaticVotes && !w.opts.Witness && len(w.Hosts) == 2 && leaver.id == 1
		if leaver.On() != onlyVote {
			t.Fatalf("seed %d: host %d is on: %t, want %t\n%s", w.opts.Seed, leaver.id, leaver.On(), onlyVote, w.Describe())
		}
		for _, h := range w.Hosts {
			if h != leaver {
				requireQuorumKept(t, h)
			}
		}
	})
}

// The survivor already has the new vote record when the leaver goes, so the leaver's last datagram may be lost.
func TestLeaveWaitsForTheCommit(t *testing.T) {
	for seed := range uint64(20) {
		w := calmWorld(t, Options{Seed: seed, Nodes: 2, Witness: seed%4 > 1})
		run(t, w, 3*time.Second)
		leaver := w.chosen()
		survivor := w.Host(3 - leaver.id)
		w.observe = func() {
			if leaver.On() && leaver.Status().Left {
				w.cutPair(1, 2)
				if got := survivor.Status().Committed; !slices.Equal(got.Voters, []model.NodeID{survivor.id}) {
					t.Fatalf("seed %d: host %d left while the survivor had record %s", seed, leaver.id, got)
				}
			}
		}
		beginLeave(t, leaver)
		run(t, w, 4*time.Second)
		if leaver.On() {
			t.Fatalf("seed %d: host %d did not leave", seed, leaver.id)
		}
		requireQuorumKept(t, survivor)
	}
}
