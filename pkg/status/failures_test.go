package status

import (
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/policy"
)

func TestLongOutageKeepsApplicationFailures(t *testing.T) {
	st := &v1alpha1.ResourceGroupStatus{State: v1alpha1.GroupFailed}
	recordFailure(st, &model.Failure{Kind: model.FailureResource, Node: "a", SpecHash: "v1"}, now)
	for i := range 100 {
		recordFailure(st, &model.Failure{Kind: model.FailureResource, Node: "a", Unmet: model.PreconditionStorage, Attempts: i + 1}, now)
	}
	if len(st.Failures) != 2 || st.Failures[0].SpecHash != "v1" || st.Failures[1].Attempts != 100 {
		t.Fatalf("failures: %+v", st.Failures)
	}
}

func TestBackoffEndsAfterAStableTime(t *testing.T) {
	for _, c := range []struct {
		state  v1alpha1.GroupState
		lasted time.Duration
		want   int32
	}{
		{v1alpha1.GroupOnline, time.Minute, 3},
		{v1alpha1.GroupOnline, 2 * time.Minute, 0},
		{v1alpha1.GroupPartialOnline, time.Hour, 0},
		{v1alpha1.GroupFailed, time.Hour, 3},
	} {
		g := &v1alpha1.ResourceGroup{Status: v1alpha1.ResourceGroupStatus{
			State: c.state, Since: second(now.Add(-c.lasted)), Failures: []v1alpha1.GroupFailure{{Attempts: 3}},
		}}
		if got := Group(&GroupFacts{Group: g, Model: &model.Group{}, Now: now}).Failures[0].Attempts; got != c.want {
			t.Errorf("%s for %s: %d attempts, want %d", c.state, c.lasted, got, c.want)
		}
	}
}

// A group that fails again soon after a successful retry must not get its failovers back.
func TestRecoveredGroupRegainsItsThresholdOnceStable(t *testing.T) {
	for lasted, want := range map[time.Duration]int{time.Minute: 1, 2 * time.Minute: 0} {
		g := &v1alpha1.ResourceGroup{Status: v1alpha1.ResourceGroupStatus{Failures: []v1alpha1.GroupFailure{{Kind: v1alpha1.FailureResourceFailed}}}}
		g.Status = *Group(&GroupFacts{Group: g, Model: &model.Group{}, Decision: &policy.Decision{Kind: policy.Recover, ResetWhenStable: true}, Now: now})
		g.Status.State, g.Status.Since = v1alpha1.GroupOnline, second(now)
		if got := Group(&GroupFacts{Group: g, Model: &model.Group{}, Now: now.Add(lasted)}).Failures; len(got) != want {
			t.Errorf("after %s: %+v, want %d failures", lasted, got, want)
		}
	}
}
