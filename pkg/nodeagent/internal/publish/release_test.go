package publish

import (
	"context"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/nodeagent/internal/agenttest"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
)

// A restore can bring back a change of group after the resource has gone to a third group. If the old group released
// the resource again, it would run twice (O47).
func TestReleaseWaitsUntilNoOtherHolderIsPossible(t *testing.T) {
	const ownEpoch = 5

	for name, tc := range map[string]struct {
		// apiEpoch and apiHolder are the old group's epoch and the resource's holder on the API server.
		apiEpoch      int64
		apiHolder     string
		rollCallEnded bool
		wantRelease   bool
	}{
		"all agree":                         {ownEpoch, "old", true, true},
		"the epoch has risen since":         {ownEpoch + 1, "old", true, true},
		"the assignment is from a restore":  {ownEpoch - 1, "old", true, false},
		"a holder may still answer":         {ownEpoch, "old", false, false},
		"the hosts have raised the epoch":   {ownEpoch + 1, "old", false, false},
		"the cache lacks a holder's report": {ownEpoch, "third", true, false},
	} {
		cached := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "app"}}
		cached.Spec.GroupName = "new"
		cached.Status.GroupName = "old"

		current := cached.DeepCopy()
		current.Status.GroupName = tc.apiHolder
		old := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "old"}}
		old.Status.Assignment = &v1alpha1.Assignment{Node: "a", Epoch: tc.apiEpoch}
		objects := agenttest.ReaderOf(agenttest.NewClient(t, current, old))

		rollCallEnded := func(context.Context, *apicache.Reader) bool { return tc.rollCallEnded }
		p := &Publisher{cfg: Config{RollCallEnded: rollCallEnded}}
		if got := p.mayRelease(t.Context(), objects, cached, ownEpoch); got != tc.wantRelease {
			t.Errorf("%s: the resource may be released: %t, want %t", name, got, tc.wantRelease)
		}
	}
}
