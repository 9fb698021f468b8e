package sharedwriters

import (
	"flag"
	"testing"
)

var (
	seeds     = flag.Uint64("sim.seeds", 200, "the number of storms")
	firstSeed = flag.Uint64("sim.first", 0, "seed of the first storm")
)

func TestStorm(t *testing.T) {
	var omitted, landed int
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		w := storm(seed, false)
		if w.violation != "" {
			t.Fatalf("seed %d: %s", seed, w.violation)
		}
		omitted += len(w.omitted)
		landed += w.landed
	}
	if t.Logf("%d writers were fenced, %d writes landed", omitted, landed); omitted == 0 || landed == 0 {
		t.Error("the storms test nothing")
	}
}
