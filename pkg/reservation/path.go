package reservation

import (
	"context"
	"sync"
	"time"
)

// path is one path of a multipath disk. It runs one background command at a time, so a silent path ties up one thread and no more.
type path struct {
	name string
	// turn is full while a background command runs.
	turn chan struct{}

	// These fields belong to the holder of multipath.mu.
	dev Device
	// key is the key that the path is known to be registered with, or 0.
	key Key
	// doubtful is set if the last registration failed in a way that leaves its effect open.
	doubtful bool
	// out is set while this process has taken the path out of use.
	out bool
	// lastSend is closed when the command of the last send has returned; nil before the first.
	lastSend chan struct{}

	mu sync.Mutex
	// alive is the outcome of the last read that has finished.
	alive bool
	// failed is set if a read has failed since responsive last ran.
	failed bool
	// deadline is when the running command makes the path count as dead; zero until another path has answered.
	deadline time.Time
}

// answer is the outcome of a command on one path.
type answer struct {
	path   *path
	status Status
	err    error
}

func newPath(name string) *path { return &path{name: name, turn: make(chan struct{}, 1)} }

// probe reads the status in the background. If an earlier command is still running, the read follows it unless abandon is closed first.
// The answer to an earlier read is never passed on, because it may be older than this call.
func (p *path) probe(ctx context.Context, answers chan<- answer, abandon <-chan struct{}) {
	dev, queued := p.dev, true
	select {
	case p.turn <- struct{}{}:
		queued = false
	default:
	}
	go func() {
		if queued {
			select {
			case p.turn <- struct{}{}:
			case <-abandon:
				return
			}
		}
		var st Status
		err := retryAttention(func() (err error) {
			st, err = dev.ReadStatus(ctx)
			return err
		})
		p.mu.Lock()
		p.alive, p.failed = err == nil, p.failed || err != nil
		p.mu.Unlock()
		p.endTurn()
		answers <- answer{path: p, status: st, err: err}
	}()
}

// send runs a command in the background.
func (p *path) send(f func(Device) error, answers chan<- answer) {
	dev, done := p.dev, make(chan struct{})
	p.lastSend = done
	go func() {
		p.turn <- struct{}{}
		err := f(dev)
		p.endTurn()
		close(done)
		answers <- answer{path: p, err: err}
	}()
}

func (p *path) endTurn() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.deadline = time.Time{}
	<-p.turn
}

// startWait sets the deadline of the running command, unless it has one.
func (p *path) startWait(wait time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.turn) > 0 && p.deadline.IsZero() {
		p.deadline = time.Now().Add(wait)
	}
}

// responsive waits for the running command until its deadline, and reports whether the path has answered. After any failure the
// path's registration counts as unknown.
func (p *path) responsive() bool {
	idle := p.awaitIdle()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failed || !idle {
		p.key, p.failed = 0, false
	}
	return idle && p.alive
}

func (p *path) awaitIdle() bool {
	p.startWait(straggler) // a queued read may have started after its caller returned
	p.mu.Lock()
	deadline := p.deadline
	p.mu.Unlock()
	if deadline.IsZero() {
		return true
	}
	timer := time.NewTimer(time.Until(deadline))
	defer timer.Stop()
	select {
	case p.turn <- struct{}{}:
		p.endTurn()
		return true
	case <-timer.C:
		return false
	}
}
