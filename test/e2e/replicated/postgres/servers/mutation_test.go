//go:build mutation

package servers

import (
	"testing"

	"github.com/quorate/quorate/pkg/resourcetype/postgresql"
)

// TestMutation requires the cases of TestFailoverKeepsAcknowledgedCommits to lose a commit without their rules.
func TestMutation(t *testing.T) {
	defer func() { postgresql.Disabled = "" }()
	postgresql.Disabled = postgresql.RuleSynchronous
	t.Run("O41 commits wait for no standby", wantLoss(toAbsentStandby))
	postgresql.Disabled = postgresql.RuleCompare
	t.Run("O45 a promotion compares nothing", wantLoss(toDamagedStandby))
}

// wantLoss nests the failover, which is a parallel test, so that it has ended before the next rule is switched off.
func wantLoss(loses failover) func(*testing.T) {
	return func(t *testing.T) {
		t.Run("failover", func(t *testing.T) {
			if !loses(t) {
				t.Fatal("the mutant has lost no commit")
			}
			t.Log("the new primary lacks an acknowledged commit")
		})
	}
}
