package fileserver

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/test/observe"
)

// Attempt is one finished operation of a Loop.
type Attempt struct {
	// N numbers the attempts from 0.
	N            int
	Began, Ended time.Time
	Err          error
}

func (a Attempt) String() string {
	return fmt.Sprintf("attempt %d, from %s to %s, error: %v", a.N, a.Began.Format(time.StampMilli), a.Ended.Format(time.StampMilli), a.Err)
}

// Loop repeats one operation of a client, and records the outcomes.
type Loop struct {
	Name string

	stop     func()
	mu       sync.Mutex
	attempts []Attempt
}

// Repeat calls do, with a pause after each call, until ctx ends or Stop is called.
func Repeat(ctx context.Context, name string, pause time.Duration, do func(ctx context.Context, n int) error) *Loop {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	l := &Loop{Name: name, stop: func() { cancel(); running.Wait() }}
	running.Go(func() {
		for n := 0; ; n++ {
			began := time.Now()
			err := do(ctx, n)
			if ctx.Err() != nil {
				return
			}
			l.mu.Lock()
			l.attempts = append(l.attempts, Attempt{N: n, Began: began, Ended: time.Now(), Err: err})
			l.mu.Unlock()
			time.Sleep(pause)
		}
	})
	return l
}

// Stop abandons the current attempt and ends the loop.
func (l *Loop) Stop() { l.stop() }

// Attempts returns the finished attempts in order.
func (l *Loop) Attempts() []Attempt {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clip(l.attempts)
}

// SuccessAfter waits for the first successful attempt that began after a moment.
func (l *Loop) SuccessAfter(ctx context.Context, moment time.Time) (Attempt, error) {
	return l.first(ctx, func(a Attempt) bool { return a.Err == nil && a.Began.After(moment) })
}

// FlawlessUntil is SuccessAfter for a loop that must never fail. It returns the error of the first attempt that did.
func (l *Loop) FlawlessUntil(ctx context.Context, moment time.Time) (Attempt, error) {
	a, err := l.first(ctx, func(a Attempt) bool { return a.Err != nil || a.Began.After(moment) })
	if a.Err != nil {
		err = fmt.Errorf("%s: %s", l.Name, a)
	}
	return a, err
}

func (l *Loop) first(ctx context.Context, wanted func(Attempt) bool) (found Attempt, err error) {
	err = observe.Wait(ctx, Timeout, l.Name+" succeeds", func(context.Context) (bool, string, error) {
		attempts := l.Attempts()
		if len(attempts) == 0 {
			return false, "no attempt has finished", nil
		}
		i := slices.IndexFunc(attempts, wanted)
		if i >= 0 {
			found = attempts[i]
		}
		return i >= 0, attempts[len(attempts)-1].String(), nil
	})
	return found, err
}
