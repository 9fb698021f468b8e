package poll

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/tick"
)

// Until calls done until it returns true. It returns false if ctx ends first.
func Until(ctx context.Context, interval time.Duration, done func(waited time.Duration) bool) bool {
	ticker := tick.NewTicker(interval)
	defer ticker.Stop()
	for began := time.Now(); !done(time.Since(began)); {
		select {
		case <-ctx.Done():
			return false
		case <-ticker.C:
		}
	}
	return true
}
