//go:build mutation

package balance

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/balance"
)

// TestMutation takes one rule away at a time, and wants the storms to find a client that two hosts answer.
func TestMutation(t *testing.T) {
	defer func() { balance.Without = "" }()
	search := func(t *testing.T) {
		for seed := uint64(1); seed <= 400; seed++ {
			if err := storm(seed, nil); strings.Contains(err, "is answered by") {
				t.Logf("found with seed %d: %s", seed, err)
				return
			}
		}
		t.Error("400 storms without this rule, and no violation found")
	}
	balance.Without = balance.RuleGiveUp
	t.Run("N1", search)
	balance.Without = balance.RuleAll
	t.Run("N2", search)
	balance.Without = balance.RuleSame
	t.Run("N3", search)
}
