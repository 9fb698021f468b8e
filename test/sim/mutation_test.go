//go:build mutation

package sim

import (
	"testing"

	"github.com/quorate/quorate/pkg/membership"
)

// TestMutation switches off one rule at a time and asks the storms to find what it prevents: a simulation that cannot find a
// known fault shows nothing by finding none. Run it with -tags mutation.
func TestMutation(t *testing.T) {
	// Without R11 the formation itself can fail, which is no violation.
	afterFormation := func(seed uint64) error {
		membership.Disabled = ""
		s := fiveHosts(seed)
		membership.Disabled = membership.R11
		return outdatedMajority(s)
	}
	// More of what forgets promises finds in seconds what ordinary storms find in minutes.
	forgetful := DefaultWeights
	forgetful.CrashLost, forgetful.Reboot, forgetful.Isolate, forgetful.Split = 40, 0, 20, 20
	contested := DefaultWeights
	contested.Witness, contested.Split, contested.Isolate, contested.Reboot = 20, 20, 20, 10
	storms := func(weights Weights) func(uint64) error {
		return func(seed uint64) error { return storm(seed, weights, false, nil) }
	}
	for rule, tc := range map[membership.Rule]struct {
		run   func(seed uint64) error
		seeds uint64
	}{
		membership.R1:  {storms(DefaultWeights), 50},
		membership.R2:  {storms(forgetful), 4000},
		membership.R3:  {storms(DefaultWeights), 2000},
		membership.R4:  {storms(DefaultWeights), 2000},
		membership.R5:  {halfCommitted, 20},
		membership.R6:  {storms(DefaultWeights), 200},
		membership.R7:  {storms(DefaultWeights), 2000},
		membership.R8a: {storms(contested), 4000},
		membership.R8b: {storms(contested), 4000},
		membership.R8g: {storms(contested), 4000},
		membership.R8k: {intervalStorm, 200},
		membership.R12: {storms(DefaultWeights), 50},
		membership.R11: {afterFormation, 1},

		membership.R11a: {func(seed uint64) error { return storm(seed, reinstalls(), true, nil) }, 200},
		membership.R12a: {crashBeforeTheWrite, 5},
		membership.R13:  {excludedMinority, 5},
		membership.R13a: {keptUnusedView, 5},
		membership.R14a: {rebootedTaker, 5},
		membership.R15:  {staggeredReturn, 5},
	} {
		t.Run(string(rule), func(t *testing.T) {
			membership.Disabled = rule
			defer func() { membership.Disabled = "" }()
			for seed := uint64(1); seed <= tc.seeds; seed++ {
				if err := tc.run(seed); err != nil {
					t.Logf("found with seed %d: %v", seed, err)
					return
				}
			}
			t.Errorf("%d runs without rule %s, and no violation found", tc.seeds, rule)
		})
	}
}
