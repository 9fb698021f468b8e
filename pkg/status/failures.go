package status

import (
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

// recordFailure appends a failure. One for a missing precondition replaces the node's earlier one, so that a long outage
// does not push the failures that count out of the bounded list.
func recordFailure(st *v1alpha1.ResourceGroupStatus, f *model.Failure, now time.Time) {
	at := f.Time
	if at.IsZero() {
		at = now
	}
	if f.Unmet != "" {
		st.Failures = slices.DeleteFunc(st.Failures, func(old v1alpha1.GroupFailure) bool { return old.Precondition != "" && old.Node == f.Node })
	}
	st.Failures = append(st.Failures, v1alpha1.GroupFailure{
		Kind: v1alpha1.FailureKind(f.Kind), Node: f.Node, Resource: f.Resource, Time: *second(at),
		Precondition: string(f.Unmet), Attempts: int32(f.Attempts), SpecHash: f.SpecHash,
	})
	st.Failures = st.Failures[max(0, len(st.Failures)-v1alpha1.MaxGroupFailures):]
}

// stableAfter is how long a group must stay online to end its back-off. Some faults appear only after the start.
const stableAfter = 2 * time.Minute

// resetAttempts ends the back-off between nodes once the group has stayed online. It takes the previous status, because a
// healthy group's status may not be computed again until the group fails.
func resetAttempts(st *v1alpha1.ResourceGroupStatus, now time.Time) {
	online := st.State == v1alpha1.GroupOnline || st.State == v1alpha1.GroupPartialOnline
	if !online || st.Since == nil || now.Sub(st.Since.Time) < stableAfter {
		return
	}
	st.Failures = slices.DeleteFunc(st.Failures, func(f v1alpha1.GroupFailure) bool { return countsTowardThreshold(&f) && f.Attempts > 0 })
	for i := range st.Failures {
		st.Failures[i].Attempts = 0
	}
}

// markRecovered marks the failures of a group that has come online again, so that resetAttempts drops them.
func markRecovered(st *v1alpha1.ResourceGroupStatus) {
	for i := range st.Failures {
		if f := &st.Failures[i]; countsTowardThreshold(f) {
			f.Attempts = 1
		}
	}
}

func countsTowardThreshold(f *v1alpha1.GroupFailure) bool {
	return f.Kind == v1alpha1.FailureResourceFailed && f.Precondition == ""
}
