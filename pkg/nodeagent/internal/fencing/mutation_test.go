//go:build mutation

package fencing

import (
	"testing"

	"github.com/quorate/quorate/pkg/autonomy"
)

// TestMutants switches off one rule at a time, and requires its scenario to fail.
func TestMutants(t *testing.T) {
	mutant := func(name string, disable func(), scenario func(*outage) error) {
		t.Run(name, func(t *testing.T) {
			disable()
			defer func() { autonomy.Disabled = "" }()
			simulateOutage(t, outageObjects(2), func(o *outage) {
				err := scenario(o)
				if o.t.Log(err); err == nil {
					o.t.Error("the scenario passes without the rule")
				}
			})
		})
	}
	mutant("J16 fencing without a claim", func() { autonomy.Disabled = autonomy.RuleClaim }, twoFencers)
	mutant("J17 the proof is not journaled", func() { autonomy.Disabled = autonomy.RuleProof }, fencerDies)
}
