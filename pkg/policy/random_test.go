package policy_test

import (
	"flag"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/policy"
	"github.com/quorate/quorate/pkg/policy/polictest"
)

// worlds is how many random histories a run of the tests tries; -policy.worlds=20000 makes a soak of it.
var worlds = flag.Int("policy.worlds", 80, "random clusters to try, and a twentieth of the random snapshots")

var firstSeed = flag.Uint64("policy.first", 0, "the first seed")

// TestRandomWorlds lets random things happen to random clusters. After each of them the plan keeps its invariants, plans and agents
// reach a fixed point (nothing flaps), and no group runs twice; when all troubles end, every wanted group that any node may take is
// online (L1).
func TestRandomWorlds(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+uint64(*worlds); seed++ {
		if !randomWorld(t, seed, false) {
			return
		}
	}
}

// TestRandomWorldsWithRules is TestRandomWorlds with affinities, sites and promotable groups.
func TestRandomWorldsWithRules(t *testing.T) {
	t.Parallel()
	for seed := *firstSeed; seed < *firstSeed+uint64(*worlds/5); seed++ {
		if !randomWorld(t, seed, true) {
			return
		}
	}
}

func randomWorld(t *testing.T, seed uint64, rules bool) bool {
	t.Helper()
	rng := rand.New(rand.NewPCG(seed, 7))
	env := polictest.NewEnv()
	var script []string
	do := func(line string) bool {
		script = append(script, line)
		_, err := env.Do(line)
		var wrong []string
		if err != nil {
			wrong = append(wrong, err.Error())
		}
		wrong = append(wrong, polictest.Check(env.World.Snapshot(), env.World.Now)...)
		wrong = append(wrong, env.World.Check()...)
		if len(wrong) > 0 {
			t.Errorf("seed %d:\n%s\n\n%s", seed, strings.Join(wrong, "\n"), strings.Join(script, "\n"))
		}
		return len(wrong) == 0
	}
	doAll := func(lines ...string) bool {
		return !slices.ContainsFunc(lines, func(line string) bool { return !do(line) })
	}
	if !doAll(polictest.RandomCluster(rng)...) || rules && !doAll(polictest.RandomRules(env.World, rng)...) {
		return false
	}
	event := polictest.RandomEvent
	if rules {
		event = polictest.RandomRuleEvent
	}
	for range 25 {
		if !doAll(event(env.World, rng), []string{"run", "run", "apply", "act"}[rng.IntN(4)]) {
			return false
		}
	}
	env.World.Calm()
	script = append(script, "# calm")
	if !do("run") {
		return false
	}
	plan := policy.Plan(env.World.Snapshot(), env.World.Now)
	idle := env.World.Idle(func(k model.GroupKey) model.Reason { return plan.Groups[k].Reason })
	idle = append(idle, polictest.Separated(env.World.Snapshot(), plan)...)
	if len(idle) > 0 {
		t.Errorf("seed %d: L1:\n%s\n\n%s", seed, strings.Join(idle, "\n"), strings.Join(script, "\n"))
	}
	return len(idle) == 0
}

// FuzzPlan plans over snapshots that contradict themselves: it must neither panic nor break an invariant.
func FuzzPlan(f *testing.F) {
	for seed := range uint64(50) {
		f.Add(seed, uint64(0))
	}
	f.Fuzz(func(t *testing.T, a, b uint64) {
		s, now := polictest.RandomSnapshot(rand.New(rand.NewPCG(a, b)))
		if wrong := polictest.Check(s, now); len(wrong) > 0 {
			t.Fatalf("snapshot (%d, %d):\n%s", a, b, strings.Join(wrong, "\n"))
		}
	})
}

// TestRandomSnapshots runs the body of FuzzPlan over a fixed range, so that every `go test` does.
func TestRandomSnapshots(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+uint64(20**worlds); seed++ {
		s, now := polictest.RandomSnapshot(rand.New(rand.NewPCG(seed, 1)))
		if wrong := polictest.Check(s, now); len(wrong) > 0 {
			t.Fatalf("snapshot (%d, 1):\n%s", seed, strings.Join(wrong, "\n"))
		}
	}
}

// TestRandomSnapshotsWithRules adds placement rules that contradict each other too.
func TestRandomSnapshotsWithRules(t *testing.T) {
	t.Parallel()
	for seed := *firstSeed; seed < *firstSeed+uint64(4**worlds); seed++ {
		rng := rand.New(rand.NewPCG(seed, 2))
		s, now := polictest.RandomSnapshot(rng)
		polictest.AddRandomRules(s, rng)
		if wrong := polictest.Check(s, now); len(wrong) > 0 {
			t.Fatalf("snapshot (%d, 2):\n%s", seed, strings.Join(wrong, "\n"))
		}
	}
}
