package replicateddisk

import (
	"sync"
	"time"
)

// freezeTimer measures for how long a device has been frozen without a break.
type freezeTimer struct {
	mu    sync.Mutex
	since time.Time
}

// observe notes the device's state, and returns the length of its freeze so far.
func (f *freezeTimer) observe(frozen bool, now time.Time) time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !frozen {
		f.since = time.Time{}
		return 0
	}
	if f.since.IsZero() {
		f.since = now
	}
	return now.Sub(f.since)
}
