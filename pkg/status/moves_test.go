package status

import (
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/policy"
	"github.com/quorate/quorate/pkg/snapshot"
)

func moving() *v1alpha1.ResourceGroup {
	g := &v1alpha1.ResourceGroup{}
	g.Annotations = map[string]string{v1alpha1.MoveToAnnotation: "b"}
	g.Status.Assignment = &v1alpha1.Assignment{Target: "b", Epoch: 2}
	g.Status.LastMove = &v1alpha1.MoveRecord{From: "a", To: "b", Epoch: 2, Outcome: v1alpha1.MovePending}
	return g
}

func TestMoveIsPendingOnlyWhileItHasATarget(t *testing.T) {
	for name, c := range map[string]struct {
		kind         policy.Kind
		node, target string
		unplanned    bool
		want         v1alpha1.MoveOutcome
	}{
		"the former owner is no longer listed": {policy.Assign, "b", "", false, v1alpha1.MoveCompleted},
		"a failover":                           {policy.Assign, "c", "", true, v1alpha1.MoveFailed},
		"taken offline":                        {policy.Withdraw, "", "", false, v1alpha1.MoveFailed},
		"a cancelled hand-over":                {policy.Withdraw, "", "b", false, v1alpha1.MovePending},
	} {
		d := &policy.Decision{Kind: c.kind, Unplanned: c.unplanned}
		d.Assignment = model.Assignment{Node: c.node, Target: c.target, Epoch: 3}
		st := &moving().Status
		recordMove(st, &GroupFacts{Group: moving(), Decision: d})
		if st.LastMove.Outcome != c.want || st.LastMove.From != "a" {
			t.Errorf("%s: lastMove is %+v, want %s from a", name, st.LastMove, c.want)
		}
	}
}

// Older managers have stored such statuses.
func TestOutdatedPendingMoveHidesNoRequest(t *testing.T) {
	g := moving()
	if snapshot.MoveRequest(g) != nil {
		t.Error("the move under way counts as a new request")
	}
	g.Status.Assignment = &v1alpha1.Assignment{Node: "c", Epoch: 9}
	if snapshot.MoveRequest(g) == nil {
		t.Error("the new request is ignored")
	}
}
