//go:build mutation

package cluster

import (
	"testing"

	"github.com/quorate/quorate/pkg/policy"
)

// TestMutantsOfRestore switches off each rule that protects against a restore, and expects its directed case to fail.
func TestMutantsOfRestore(t *testing.T) {
	for name, mutant := range map[string]struct {
		rule policy.Rule
		// backup is a second layer that would hide the fault.
		backup rule
	}{
		"O24 new managers wait for the owner":                  {rule: policy.RuleRollCall},
		"O24 a running manager waits for the owner":            {rule: policy.RuleRollCall, backup: ruleRecall},
		"O24 the backup predates the re-creation of the group": {rule: policy.RuleRollCall},
		"O25 a silent owner is lost":                           {rule: policy.RuleAbsent},
		"O26 failback does not undo the move":                  {rule: policy.RuleAdoptedStays},
	} {
		t.Run(name, func(t *testing.T) {
			c := newAfterRestore(t)
			policy.Disabled, disabled = mutant.rule, mutant.backup
			defer func() { policy.Disabled, disabled = "", "" }()
			err := restoreCases[name](c)
			if err == nil || Invariant(err) == "L1" {
				t.Fatalf("no safety violation without the rule: %v", err)
			}
			t.Logf("%.150v", err)
		})
	}
}
