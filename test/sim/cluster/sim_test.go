package cluster

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

var (
	seedFlag   = flag.Uint64("sim.seed", 0, "run this seed only")
	seedsFlag  = flag.Uint64("sim.seeds", 20, "number of seeds")
	firstFlag  = flag.Uint64("sim.first", 1, "the first seed")
	traceFlag  = flag.Bool("sim.trace", false, "print all that happens")
	shrinkFlag = flag.Int("sim.shrink", 300, "how many runs to spend on making a failing seed small")
	halvesFlag = flag.Bool("sim.halves", false, "only clusters of which a half and the witness are quorate")
	level1Flag = flag.Bool("sim.level1", false, "run every cluster at functional level 1")
	keepFlag   = flag.Bool("sim.keep-going", false, "go on after a failing seed")
)

// TestCluster runs whole clusters through storms of faults.
func TestCluster(t *testing.T) { runSeeds(t, seedRun) }

// runSeeds runs the seeds that the flags select.
func runSeeds(t *testing.T, seedRun func(uint64) Run) {
	t.Helper()
	test := t.Name()
	if *seedFlag != 0 {
		r := seedRun(*seedFlag)
		if *traceFlag {
			r.Trace = os.Stdout
		}
		if out := r.Do(); out.Err != nil {
			t.Fatalf("seed %d: %v", *seedFlag, out.Err)
		}
		return
	}
	var total report
	const lanes = 4
	t.Run("lanes", func(t *testing.T) {
		for lane := range uint64(lanes) {
			t.Run(fmt.Sprint(lane), func(t *testing.T) {
				t.Parallel()
				for seed := *firstFlag + lane; seed < *firstFlag+*seedsFlag; seed += lanes {
					out := seedRun(seed).Do()
					total.add(&out)
					if out.Err == nil {
						continue
					}
					t.Errorf("seed %d: %v\n%s", seed, out.Err, explain(test, seedRun(seed)))
					if !*keepFlag {
						return
					}
				}
			})
		}
	})
	t.Log(total.String())
}

// explain says how to see a failing seed again, and what little of it is needed.
func explain(test string, r Run) string {
	text := fmt.Sprintf("see it again: go test ./test/sim/cluster -run %s -sim.seed=%d -sim.halves=%t -sim.level1=%t -sim.trace\n",
		test, r.Seed, *halvesFlag, *level1Flag)
	if *shrinkFlag <= 0 {
		return text
	}
	small, err := Shrink(r, *shrinkFlag)
	return text + fmt.Sprintf("with %d faults, as a file for -sim.replay:\n%s", len(small.Faults), small.Scenario(err))
}

func seedRun(seed uint64) Run {
	r := SeedRun(seed)
	if *halvesFlag {
		r = HalvesRun(seed)
	}
	if *level1Flag {
		r.Level1, r.Freeze = true, false
	}
	return r
}

// TestHalvesDecide wants that a half which is quorate by the witness's vote alone decides without the API server, in both sizes of
// clusters, and that what it decides is on the witness.
func TestHalvesDecide(t *testing.T) {
	decided, sizes := 0, map[time.Duration]bool{}
	for seed := uint64(1); seed <= 60 && (decided < 12 || !sizes[2] || !sizes[4]); seed++ { // the first 18 are enough, mostly
		out := HalvesRun(seed).Do()
		if out.Err != nil {
			t.Fatalf("seed %d: %v", seed, out.Err)
		}
		decided += out.Counts["bywitness"]
		if out.Counts["bywitness"] > 0 && out.Counts["kept"] > 0 {
			sizes[out.NodeTime/out.Time] = true
		}
	}
	if decided < 12 || !sizes[2] || !sizes[4] {
		t.Errorf("%d assignments were made by the vote of the witness, in clusters of %v", decided, sizes)
	}
}

// TestDeterministic runs a seed twice and compares everything that happens.
func TestDeterministic(t *testing.T) {
	for seed := *firstFlag; seed < *firstFlag+max(3, *seedsFlag/100); seed++ {
		var traces [2]strings.Builder
		for i := range traces {
			r := SeedRun(seed)
			r.Trace = &traces[i]
			r.Do()
		}
		if traces[0].String() != traces[1].String() {
			t.Errorf("seed %d: two runs differ", seed)
		}
	}
}

// TestHasteDecides wants that views which have lost many groups decide about them beside an API server that is there (J11).
func TestHasteDecides(t *testing.T) {
	decided := 0
	for seed := uint64(1); seed <= 60 && decided < 12; seed++ { // the first 20 are enough, mostly
		out := SeedRun(seed).Do()
		if out.Err != nil {
			t.Fatalf("seed %d: %v", seed, out.Err)
		}
		decided += out.Counts["hasty"]
	}
	if decided < 12 {
		t.Errorf("%d assignments were made beside an API server", decided)
	}
}
