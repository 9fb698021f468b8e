package replicateddisk

import (
	"testing"
	"time"
)

func TestFreezeTimerCountsOnlyAnUnbrokenFreeze(t *testing.T) {
	var timer freezeTimer
	now := time.Unix(1, 0)
	for i, step := range []struct {
		frozen bool
		want   time.Duration
	}{{true, 0}, {true, time.Minute}, {true, 2 * time.Minute}, {false, 0}, {true, 0}, {true, time.Minute}} {
		now = now.Add(time.Minute)
		if got := timer.observe(step.frozen, now); got != step.want {
			t.Errorf("step %d: frozen for %s, want %s", i, got, step.want)
		}
	}
}
