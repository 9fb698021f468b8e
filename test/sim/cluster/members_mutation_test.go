//go:build mutation

package cluster

import (
	"testing"

	"github.com/quorate/quorate/pkg/replica"
)

// TestMutantsOfMembers switches off the merge of J15, and requires its scenario to violate S5.
func TestMutantsOfMembers(t *testing.T) {
	replica.Disabled = replica.RuleMerge
	defer func() { replica.Disabled = "" }()
	if err := conflictingMembers(balancedCluster(t)); err == nil || Invariant(err) != "S5" {
		t.Errorf("the replay overwrites the members, and the result is: %v", err)
	}
}
