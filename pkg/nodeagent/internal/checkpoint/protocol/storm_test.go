package protocol

import (
	"flag"
	"slices"
	"testing"
	"time"
)

var (
	seeds      = flag.Uint64("sim.seeds", 100, "number of storms")
	firstStorm = flag.Uint64("sim.first", 0, "seed of the first storm")
)

// storm injects random faults into a cluster whose shape depends on the seed, then heals it and expects a safe save.
func storm(seed uint64) *world {
	w := newWorld(seed, 2+int(seed%4), seed/4%2 == 0, seed/8%3 != 0)
	w.lateSaves, w.slow = seed%3 == 0, seed%5 == 4
	for range 1500 {
		w.fault()
		w.flakyNetwork()
		w.step()
	}
	for _, h := range w.hosts {
		if h.full = false; !h.up {
			w.boot(h)
		}
	}
	w.form(w.hosts...)
	last := w.anyHost()
	w.assign(last)
	w.settle(time.Second)
	w.change(last)
	w.settle(2 * time.Second)
	if !last.running || w.safe != last.files {
		w.violate("after the storm, node %d (running: %v) has %q, and %q is safe", last.id, last.running, last.files, w.safe)
	}
	return w
}

func (w *world) anyHost() *host { return w.hosts[w.random.IntN(len(w.hosts))] }

func (w *world) fault() {
	h := w.anyHost()
	switch n := w.random.IntN(200); {
	case n < 2:
		h.up = false
	case n < 3:
		for _, h := range w.hosts {
			h.up = false
		}
	case n < 15:
		if !h.up {
			w.boot(h)
		}
	case n < 23:
		w.form(slices.DeleteFunc(slices.Clone(w.hosts), func(*host) bool { return w.random.IntN(4) == 0 })...)
	case n < 31:
		w.assign(h)
	case n < 33:
		w.restartAgent(h)
	case n < 41:
		h.full = w.random.IntN(4) == 0
	case n < 42:
		w.epoch /= 2 // the API server is restored from a backup
		for _, h := range w.hosts {
			if w.member(h) {
				w.epoch = max(w.epoch, h.epoch) // members report their epochs (O7)
			}
		}
	case n < 52:
		w.commitVotes()
	case n < 110:
		w.learn(h)
	case n < 155:
		w.change(h)
	case h.up && (h.running || h.unsaved && n > 190):
		w.save(h)
		h.unsaved = false
	}
}

// flakyNetwork delays, reorders, repeats and drops messages.
func (w *world) flakyNetwork() {
	w.random.Shuffle(len(w.network), func(i, j int) { w.network[i], w.network[j] = w.network[j], w.network[i] })
	underWay := w.network
	w.network = nil
	underWay = slices.DeleteFunc(underWay, func(p packet) bool {
		n := w.random.IntN(20)
		if n < 10 {
			w.deliver(p)
		}
		return n > 1 && n < 11
	})
	w.network = slices.Concat(underWay, w.network)
}

// In these storms the epoch falls. A late save of the old owner would tie with the successor's first save, or outrank it.
func TestFallingEpoch(t *testing.T) {
	for _, seed := range []uint64{1548, 1344} {
		if violation := storm(seed).violation; violation != "" {
			t.Errorf("seed %d: %s", seed, violation)
		}
	}
	w := running(2, true, true)
	w.epoch = 9
	w.work(w.hosts[1])
	w.epoch = 0 // within one view
	w.work(w.hosts[0])
	w.wantRunning(t, w.hosts[0])
}

func TestStorm(t *testing.T) {
	starts := 0
	for seed := *firstStorm; seed < *firstStorm+*seeds; seed++ {
		w := storm(seed)
		if w.violation != "" {
			t.Fatalf("seed %d: %s", seed, w.violation)
		}
		starts += w.starts
	}
	if starts < 5*int(*seeds) {
		t.Errorf("only %d starts in %d storms", starts, *seeds)
	}
}
