package process

import (
	"os"
	"runtime/debug"
	"time"
)

const (
	// When many groups start at once a third of the agent's time would go into the collection of garbage: for as long as there are busyGroups or
	// more to look at in a second, and busyFor after the last, memory is spent for time.
	collectBusy = 100
	busyGroups  = 20
	busyFor     = 20 * time.Second
)

// GCTuner raises GOGC while many groups are starting. The zero value is ready for use by one goroutine.
type GCTuner struct {
	until time.Time
	// groups were looked at in the second that began at since.
	groups int
	since  time.Time
}

// Observe takes the number of groups in a reconcile pass. It returns when to call it again, or 0 if no call is needed.
func (g *GCTuner) Observe(groups int, now time.Time) time.Duration {
	if now.Sub(g.since) >= time.Second {
		g.groups, g.since = 0, now
	}
	if g.groups += groups; g.groups >= busyGroups {
		if g.until.IsZero() {
			go setGCPercent(collectBusy) // it waits for a collection that is under way
		}
		g.until = now.Add(busyFor)
	}
	if g.until.IsZero() {
		return 0
	}
	if left := g.until.Sub(now); left > 0 {
		return left
	}
	g.until = time.Time{}
	go func() {
		setGCPercent(collectAt)
		debug.FreeOSMemory() // what was spent goes back to the host
	}()
	return 0
}

// setGCPercent leaves a value alone that the environment has set.
func setGCPercent(percent int) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(percent)
	}
}
