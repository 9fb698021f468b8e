package replicateddisk

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAwaitUnlessStalled(t *testing.T) {
	const ms, limit, never = time.Millisecond, 100 * time.Millisecond, time.Hour
	for name, c := range map[string]struct {
		poll, stallsAt, doneAt, endsBy time.Duration
	}{
		"slow disk":                     {0, 4000 * ms, 4050 * ms, 4050 * ms},
		"write ends during a slow poll": {300 * ms, 290 * ms, 350 * ms, 910 * ms},
		"idle writer and a slow poll":   {300 * ms, 0, 10 * ms, 605 * ms},
		"stalled":                       {0, 0, never, limit},
		"stalls later":                  {0, 4000 * ms, never, 4000*ms + limit},
		"stalled, with a slow poll":     {300 * ms, 0, never, 605 * ms},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			works := func() bool { return time.Since(start) < c.stallsAt }
			done := func() bool {
				defer time.Sleep(c.poll)
				return time.Since(start) >= c.doneAt
			}
			got := awaitUnlessStalled(t.Context(), limit, works, done)
			if want := c.doneAt != never; got != want || time.Since(start) > c.endsBy {
				t.Errorf("%s: %t after %s, want %t within %s", name, got, time.Since(start), want, c.endsBy)
			}
		})
	}
}
