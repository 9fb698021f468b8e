package poll

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/tick"
)

// Pacer is a ticker that ticks only on request. A loop requests a tick when its inputs change, and again for as long
// as it has work. An idle loop then never wakes up, and a burst of changes costs one pass in each period.
type Pacer struct {
	period    time.Duration
	ticks     chan struct{}
	requested atomic.Bool
}

// NewPacer returns a pacer without a request.
func NewPacer(period time.Duration) *Pacer {
	return &Pacer{period: period, ticks: make(chan struct{}, 1)}
}

// Request asks for a tick at the next multiple of the period. It never blocks, and any goroutine may call it.
func (p *Pacer) Request() {
	if !p.requested.CompareAndSwap(false, true) {
		return
	}
	time.AfterFunc(tick.Until(p.period), func() {
		// The flag is cleared before the tick, so a change during the loop's pass always gets a tick of its own.
		p.requested.Store(false)
		select {
		case p.ticks <- struct{}{}:
		default:
		}
	})
}

// Ticks delivers the ticks.
func (p *Pacer) Ticks() <-chan struct{} { return p.ticks }

// Run calls step at the next tick and after each request, until ctx ends. step returns true to be called again.
func (p *Pacer) Run(ctx context.Context, step func() (again bool)) {
	p.Request()
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.ticks:
		}
		if step() {
			p.Request()
		}
	}
}
