//go:build mutation

package cluster

import (
	"flag"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

var limitFlag = flag.Int("explore.limit", 3000, "how many schedules may be needed to find a mutant")

// inScope names the mutants that the search must find, by the operation in which it does.
var inScope = map[string][]string{
	"failover":      {"O11 no guardian"},
	"partition":     {"O1 Offline", "O3", "O4 no", "O13 no preemption", "O22", "S4", "J12 no step-in, no managers"},
	"move":          {"O49 the release", "O49 no wait for the release"},
	"migration":     {"O72 the guardian"},
	"replay":        {"J8 the journal is", "R17 a full"},
	"busy-failover": {"R17 a member"},
	"busy-outage":   {"S14 an exclusion"},
	"busy-move":     {"S14 an old status", "O49 no wait for the successor"},
	"busy-pinned":   {"S14 the only possible"},
	"restart":       {"R12a"},
	"blackout":      {"O11 an adopted"},
	"restore":       {"O11 the manager", "O11 no wait", "O24 no roll call, re"},
}

// TestSearchStrength runs the schedules of TestExplore on mutants, without their directed scenarios. A schedule counts only if it
// passes once the rule is back.
func TestSearchStrength(t *testing.T) {
	singles := singleFaults(t)
	for operation, names := range inScope {
		all := slices.DeleteFunc(slices.Clone(singles), func(sc schedule) bool { return !strings.HasPrefix(sc.name, operation) })
		rand.New(rand.NewPCG(1, 1)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		slices.SortStableFunc(all, func(a, b schedule) int { return b.crashes() - a.crashes() })
		for _, name := range names {
			other := func(m mutant) bool { return !strings.HasPrefix(m.name, name) }
			named := slices.DeleteFunc(slices.Concat(formerBugs, mutants), other)
			if len(named) != 1 {
				t.Fatalf("%q begins the names of %d mutants", name, len(named))
			}
			m := named[0]
			t.Run(m.name, func(t *testing.T) { m.search(t, all[:min(len(all), *limitFlag)]) })
		}
	}
}

func (m mutant) search(t *testing.T, schedules []schedule) {
	for _, backup := range m.backups {
		defer backup()()
	}
	for i, sc := range schedules {
		restore := m.rule()
		err := sc.run()
		restore()
		if err != nil && Invariant(err) != "script" && sc.run() == nil {
			t.Logf("schedule %d (%s) violates %s", i+1, sc, Invariant(err))
			return
		}
	}
	t.Errorf("none of %d schedules finds it", len(schedules))
}

// crashes orders the search: 1 if the schedule restarts the agent of the first owner, which few others do.
func (sc schedule) crashes() int {
	if f := sc.faults()[sc.strikes[0].fault]; f.Kind == "crash" && f.Node == sc.layout.nodes {
		return 1
	}
	return 0
}
