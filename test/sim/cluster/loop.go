package cluster

import (
	"context"
	"slices"
	"time"
)

// loop runs the steps of a real component on a thread, as its Run method would on a goroutine.
type loop struct {
	agent *agent
	// resume continues the thread; it is nil during a step.
	resume func()
	// waking is true while a wake-up is on its way. missed says that one arrived during a step.
	waking, missed bool
	// due is when the next step is due, and timer when the earliest timer fires. Both are true times, or 0 for never.
	due, timer time.Duration
}

// start makes the first step at once. step returns the time until the next one is due, or 0 if only a wake-up brings one.
func (l *loop) start(a *agent, step func() time.Duration) {
	l.agent = a
	idle := func(resume func()) { l.resume = resume }
	a.spawn(func(*thread) {
		for {
			l.missed = false
			again := step()
			if l.due = 0; again > 0 {
				l.due = a.node.host.Truly(a.node.now()+again) + time.Microsecond
				l.arm()
			}
			if l.missed {
				l.wake()
			}
			a.await(idle)
		}
	})
}

// arm sets a timer, unless an earlier one is set.
func (l *loop) arm() {
	if l.timer != 0 && l.timer <= l.due {
		return
	}
	at, c := l.due, l.agent.node.c
	l.timer = at
	l.agent.after(at-c.Now(), func() {
		if l.timer != at {
			return
		}
		switch l.timer = 0; {
		case l.due == 0:
		case l.due <= c.Now():
			l.run()
		default:
			l.arm()
		}
	})
}

// wake requests a step after the scheduler's delay.
func (l *loop) wake() {
	if l.waking || l.agent == nil {
		return
	}
	l.waking = true
	l.agent.after(l.agent.node.c.Between(20*time.Microsecond, 500*time.Microsecond), func() {
		l.waking = false
		l.run()
	})
}

func (l *loop) run() {
	resume := l.resume
	if resume == nil {
		l.missed = true
		return
	}
	l.resume = nil
	resume()
}

// await blocks the current thread. If the process ends meanwhile, it unwinds the thread, so that real code has no further effect.
func (a *agent) await(w wait) {
	if a.dead || !a.current.block(w) {
		panic(errKilled)
	}
}

// pause blocks the current thread for a time.
func (a *agent) pause(d time.Duration) {
	a.await(func(resume func()) { a.node.c.After(d, resume) })
}

// waiter is a thread that waits for a condition.
type waiter struct {
	done   func() bool
	resume func()
}

// waitUntil blocks the current thread until the condition holds or the host's clock reaches the deadline.
func (a *agent) waitUntil(deadline time.Duration, holds func() bool) {
	n := a.node
	done := func() bool { return n.now() >= deadline || holds() }
	for !done() {
		n.c.After(n.host.Truly(deadline)-n.c.Now()+time.Microsecond, func() {}) // conditions are checked after events only
		a.await(func(resume func()) { a.waiters = append(a.waiters, waiter{done, resume}) })
	}
}

func (a *agent) resumeWaiters() {
	a.waiters = slices.DeleteFunc(a.waiters, func(w waiter) bool {
		if !w.done() {
			return false
		}
		a.node.c.After(10*time.Microsecond, w.resume)
		return true
	})
}

// threadLock is a mutex for threads.
type threadLock struct {
	agent *agent
	held  bool
}

func (l *threadLock) Unlock() { l.held = false }

func (l *threadLock) Lock() {
	for l.held {
		l.agent.waitUntil(l.agent.node.now()+time.Minute, func() bool { return !l.held })
	}
	l.held = true
}

// hostClock is the real components' clock.
type hostClock struct{ n *node }

func (h hostClock) Now() time.Duration { return h.n.now() }

// After is for Run methods only, which the simulation does not call.
func (hostClock) After(time.Duration) <-chan time.Time {
	panic("a step waits on a channel, which would block the whole simulation")
}

func (h hostClock) Tick(d time.Duration) <-chan time.Time { return h.After(d) }

func (h hostClock) WithTimeout(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	return timeoutContext{ctx, h.n, h.n.now() + d}, func() {}
}

// timeoutContext expires by the host's clock. Only Err tells of it.
type timeoutContext struct {
	context.Context
	n     *node
	until time.Duration
}

func (c timeoutContext) Err() error {
	if c.n.now() >= c.until {
		return context.DeadlineExceeded
	}
	return c.Context.Err()
}
