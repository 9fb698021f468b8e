package publish

import (
	"sync/atomic"
	"time"
)

const (
	// A look is followed by a pause of refreshPause times what it took, up to maxRefreshPause.
	refreshPause    = 4
	maxRefreshPause = 250 * time.Millisecond
	// yieldTime covers the hand-over of a virtual IP.
	yieldTime = 25 * time.Millisecond
)

// refreshLimiter limits how often status.agent is recomputed. The cost grows with the number of groups: when a thousand
// start at once, recomputing for every report would occupy a whole CPU.
type refreshLimiter struct {
	next time.Time
	// hurry has the next look come at once.
	hurry atomic.Bool
	// yield has the next look wait for yieldTime, unless yielded says that it already has.
	yield   atomic.Bool
	yielded bool
}

// due is how long the next look waits.
func (l *refreshLimiter) due(now time.Time) time.Duration {
	if l.hurry.Swap(false) {
		return 0
	}
	if l.yield.Swap(false) && !l.yielded {
		l.next, l.yielded = now.Add(max(yieldTime, l.next.Sub(now))), true
	}
	return l.next.Sub(now)
}

func (l *refreshLimiter) took(began, ended time.Time) {
	l.yielded = false
	l.next = ended.Add(min(refreshPause*ended.Sub(began), maxRefreshPause))
}

// Yield delays the next write of the Node briefly, so that it does not compete with a hand-over for the CPU.
func (p *Publisher) Yield() { p.refresh.yield.Store(true) }
