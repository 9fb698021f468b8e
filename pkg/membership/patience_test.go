package membership

import (
	"testing"
	"time"
)

// A disk that has just recovered is fast, but the other members can still be in their last slow writes.
func TestWaitForTheDiskExtendsThePatience(t *testing.T) {
	const (
		since    = time.Second
		patience = 3 * time.Second
		asked    = since + patience - probeLead
	)

	for name, c := range map[string]struct {
		busyFor time.Duration
		overdue bool
	}{
		"idle disk":      {busyFor: 0, overdue: true},
		"recovered disk": {busyFor: 3 * time.Second, overdue: false},
	} {
		t.Run(name, func(t *testing.T) {
			m := &Machine{disk: &diskState{writing: &Persistent{}}}
			m.overdue(since, patience, asked)

			free := asked + c.busyFor
			m.disk.writing = nil
			m.disk.times.finish(free, nil)
			m.overdue(since, patience, free)
			if !m.persist {
				t.Fatal("the node has not asked for a timed write")
			}
			m.disk.times.finish(free+time.Millisecond, nil)

			if got := m.overdue(since, patience, free+probeLead); got != c.overdue {
				t.Errorf("overdue is %t, want %t", got, c.overdue)
			}
		})
	}
}
