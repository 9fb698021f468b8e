package status

import (
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestFailuresLeftWithBadDisk(t *testing.T) {
	for name, tc := range map[string]struct {
		members []int32
		sick    int32
		reason  string
		want    int32
	}{
		"one of three":    {[]int32{1, 2, 3}, 2, v1alpha1.ProblemStateNotWritable, 0},
		"one of five":     {[]int32{1, 2, 3, 4, 5}, 2, v1alpha1.ProblemStateNotWritable, 1},
		"without a vote":  {[]int32{1, 2, 3, 4}, 4, v1alpha1.ProblemStateNotWritable, 1},
		"not in the view": {[]int32{1, 2, 3}, 5, v1alpha1.ProblemStateNotWritable, 1},
		"only full":       {[]int32{1, 2, 3}, 2, v1alpha1.ProblemStateDiskFull, 1},
		"only slow":       {[]int32{1, 2, 3}, 2, v1alpha1.ProblemStateDiskSlow, 1},
	} {
		o := objects(true, tc.members, tc.members...)
		o.NodeByID(tc.sick).Status.Agent = &v1alpha1.AgentStatus{Problems: []v1alpha1.AgentProblem{{Reason: tc.reason}}}
		view, reporter := o.Published()
		reporter.Status.Agent.RecordNumber = view.ID.Number
		if got := Cluster(o, now).FailuresLeft; got != tc.want {
			t.Errorf("%s: %d failures left, want %d", name, got, tc.want)
		}
	}
}

// Two nodes have left and returned. The record without them cannot be committed, but quorum needs its majority too.
func TestFailuresLeftWithBlockedRecord(t *testing.T) {
	members := []int32{1, 2, 3, 4, 5}
	o := objects(true, members, members...)
	unwritable := []v1alpha1.AgentProblem{{Reason: v1alpha1.ProblemStateNotWritable}}
	o.NodeByID(2).Status.Agent = &v1alpha1.AgentStatus{Problems: unwritable}
	view, reporter := o.Published()
	view.ID.Number = reporter.Status.Agent.RecordNumber + 2
	if got := Cluster(o, now).FailuresLeft; got != 0 {
		t.Errorf("%d failures left, want 0", got)
	}
}
