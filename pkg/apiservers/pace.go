package apiservers

import (
	"sync"
	"time"
)

const (
	// MaxTimeout is the longest time to which a slow server can stretch a timeout.
	MaxTimeout = 15 * time.Second
	// headroom is the ratio of a timeout to the latency.
	headroom = 4
	// quickProbes time out in a row before the limit grows, so that an outage is detected without delay.
	quickProbes = 2
)

// pace measures how fast the API answers. It is safe for concurrent use.
type pace struct {
	mu sync.Mutex
	// latency follows a slower answer at once, and faster ones gradually.
	latency time.Duration
	// timeouts counts the latest probes that all got no answer in time.
	timeouts int
	// lastData is when a successful response last delivered data.
	lastData time.Time
}

func (p *pace) answeredAfter(latency time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.latency = min(max(latency, p.latency-p.latency/8), MaxTimeout/headroom)
}

func (p *pace) probed(timedOut bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.timeouts++
	if !timedOut {
		p.timeouts = 0
	}
}

func (p *pace) delivered(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastData = now
}

func (p *pace) timeout(usual time.Duration) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return max(usual, headroom*p.latency)
}

// probeLimit grows while probes time out. Otherwise the latency of a server that is slower than the timeout would never be measured.
func (p *pace) probeLimit(timeout time.Duration) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.timeouts < quickProbes {
		return timeout
	}
	return max(timeout, MaxTimeout)
}

// slow reports whether the short limits for connections and pings could expire on a server that works.
func (p *pace) slow() bool { return p.timeout(dialTimeout) > dialTimeout }

// Timeout returns usual, or up to MaxTimeout while the API answers slowly.
func (s *Servers) Timeout(usual time.Duration) time.Duration { return s.pace.timeout(usual) }

// LastData returns when a successful response, such as a watch, last delivered data.
func (s *Servers) LastData() time.Time {
	s.pace.mu.Lock()
	defer s.pace.mu.Unlock()
	return s.pace.lastData
}
