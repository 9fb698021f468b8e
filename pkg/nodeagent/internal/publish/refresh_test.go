package publish

import (
	"testing"
	"time"
)

// TestLooks: looks that cost much are spaced out, but not for a new view, and not for long.
func TestLooks(t *testing.T) {
	began := time.Now()
	for took, want := range map[time.Duration]time.Duration{
		100 * time.Microsecond: 400 * time.Microsecond, 20 * time.Millisecond: 80 * time.Millisecond, time.Second: maxRefreshPause,
	} {
		var l refreshLimiter
		if wait := l.due(began); wait > 0 {
			t.Errorf("the first look waits for %s", wait)
		}
		ended := began.Add(took)
		l.took(began, ended)
		if wait := l.due(ended); wait != want {
			t.Errorf("after a look of %s the next waits for %s, want %s", took, wait, want)
		}
		l.hurry.Store(true)
		if wait := l.due(ended); wait != 0 {
			t.Errorf("a new view waits for %s", wait)
		}
		if wait := l.due(ended); wait != want {
			t.Errorf("what comes after a new view waits for %s, want %s", wait, want)
		}
	}
}

func TestManyHandOversDelayOneWriteOnce(t *testing.T) {
	var l refreshLimiter
	began := time.Now()
	for _, elapsed := range []time.Duration{0, yieldTime / 2, yieldTime} {
		l.yield.Store(true)
		if wait := l.due(began.Add(elapsed)); wait != yieldTime-elapsed {
			t.Errorf("after %s, the write waits for %s", elapsed, wait)
		}
	}
}
