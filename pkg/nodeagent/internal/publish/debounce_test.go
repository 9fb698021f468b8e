package publish

import (
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestBacklogsAreThrottled(t *testing.T) {
	status := func(backlog int32, failing bool) *v1alpha1.AgentStatus {
		report := v1alpha1.InstanceStatus{LagBytes: int64(backlog) << 20, Archive: &v1alpha1.ArchiveStatus{Pending: backlog, Failing: failing}}
		return &v1alpha1.AgentStatus{Instances: []v1alpha1.AgentInstance{{InstanceStatus: report}}}
	}
	now, p := time.Unix(1000, 0), New(Config{})
	p.now, p.lastNode = func() time.Time { return now }, status(0, false)
	writes := 0
	for second := range int32(60) {
		now = now.Add(time.Second)
		if p.debounce(status(second+1, false), nil) == 0 {
			writes++
		}
	}
	if writes != 4 {
		t.Errorf("got %d writes in a minute, want 4", writes)
	}
	if wait := p.debounce(status(1, true), nil); wait > 0 {
		t.Errorf("a failing archive waits for %s", wait)
	}
}

func TestLagStaysOutOfTheJournal(t *testing.T) {
	o := &Observation{Snapshot: reporting(7), Instances: []v1alpha1.AgentInstance{{InstanceStatus: v1alpha1.InstanceStatus{Fit: true, LagBytes: 1 << 20}}}}
	if got := New(Config{}).JournalReport(o, nil).Agent.Instances[0]; !got.Fit || got.LagBytes != 0 {
		t.Errorf("got %+v, want a fit instance without lag", got)
	}
}
