//go:build mutation

package cluster

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/nodeagent/agentsim"
)

// TestMutantsOfStepIn expects each scenario to fail without its rule.
func TestMutantsOfStepIn(t *testing.T) {
	rules := map[string]struct {
		set       func(on bool)
		violation string
	}{
		"J12": {func(on bool) { autonomy.Disabled = one(on, autonomy.RuleStepIn) }, "L1"},
		"J13": {func(on bool) { autonomy.Disabled = one(on, autonomy.RuleGiveUp) }, "L1"},
		"J14": {func(on bool) { *agentsim.JournalDisabled = one(on, agentsim.RuleLastView) }, "S1"},
	}
	for name, scenario := range controlPlaneScenarios {
		t.Run(name, func(t *testing.T) {
			rule := rules[strings.Fields(name)[0]]
			rule.set(true)
			defer rule.set(false)
			if err := onAutonomousCluster(scenario); err == nil || !strings.Contains(err.Error(), rule.violation) {
				t.Errorf("got %v, want a violation of %s", err, rule.violation)
			}
		})
	}
}
