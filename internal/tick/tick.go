// Package tick provides tickers that fire together. Most of an idle agent's CPU time goes into waking up, and a time.Ticker has a
// phase of its own, so each one costs a separate wake-up. Use this package for periodic checks of which a process has few. Hundreds
// of checks are better spread over their period.
package tick

import (
	"sync"
	"time"
)

// origin is a reading of the monotonic clock, so setting the wall clock does not move the ticks.
var origin = time.Now()

// Until returns the time until the next multiple of period, which is more than 0 and at most period.
func Until(period time.Duration) time.Duration {
	return period - (time.Since(origin)%period+period)%period
}

// Ticker is a time.Ticker that fires at the multiples of its period. Its first tick may therefore come early.
type Ticker struct {
	// C holds one tick; further ticks are dropped until the receiver takes it.
	C <-chan time.Time

	mu    sync.Mutex
	timer *time.Timer // nil after Stop
}

// NewTicker starts a ticker. The caller must stop it.
func NewTicker(period time.Duration) *Ticker {
	c := make(chan time.Time, 1)
	t := &Ticker{C: c}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.timer = time.AfterFunc(Until(period), func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.timer == nil {
			return
		}
		t.timer.Reset(Until(period))
		select {
		case c <- time.Now():
		default:
		}
	})
	return t
}

// Stop ends the ticks.
func (t *Ticker) Stop() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.timer != nil {
		t.timer.Stop()
		t.timer = nil
	}
}
