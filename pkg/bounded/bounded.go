package bounded

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/outside"
)

// maxHung is how many calls on one object may be left behind. One would do, but a call that hung for a moment only must not make
// the very next one fail. Any running call may hang, so it is also the limit for concurrent calls.
const maxHung = 3

// ErrHung says that a call did not return in time, and goes on behind the caller's back.
var ErrHung = errors.New("no answer")

// calls are the calls on one object that have not returned.
type calls struct {
	key key
	// running includes those that were abandoned.
	running, abandoned int
	// changed is closed and replaced when a call returns or is abandoned.
	changed chan struct{}
}

// key is an object's name in one process. Only tests have several, which they simulate.
type key struct {
	process outside.Interceptor
	object  string
}

var objects = struct {
	sync.Mutex
	byName map[key]*calls
}{byName: map[key]*calls{}}

// Do runs f, and waits for it at most for limit and not past ctx's end. object names what the call is about, such as a device's
// path. An error that is ErrHung means that nobody knows whether f will have its effect later: callers must not rely on either.
// While three calls on the object are running, Do waits for its turn within the same limit.
func Do[T any](ctx context.Context, object string, limit time.Duration, f func() (T, error)) (T, error) {
	var none T
	if err := ctx.Err(); err != nil {
		return none, err
	}
	timer := time.NewTimer(limit)
	defer timer.Stop()
	c, err := enter(ctx, object, timer.C)
	if err != nil {
		return none, err
	}
	type outcome struct {
		value T
		err   error
	}
	done := make(chan outcome, 1)
	go func() {
		value, err := f()
		done <- outcome{value, err}
	}()
	select {
	case o := <-done:
		c.count(-1, 0)
		return o.value, o.err
	case <-ctx.Done():
		err = fmt.Errorf("%s: %w: the call was abandoned: %w", object, ErrHung, ctx.Err())
	case <-timer.C:
		err = fmt.Errorf("%s: %w within %s: the call was abandoned", object, ErrHung, limit)
	}
	c.count(0, 1)
	go func() {
		<-done
		c.count(-1, -1)
	}()
	return none, err
}

// enter waits until the object has room for one more call, and counts it. It fails at once if abandoned calls take all the room.
func enter(ctx context.Context, object string, timeout <-chan time.Time) (*calls, error) {
	name := key{outside.Current(), object}
	for {
		objects.Lock()
		c := objects.byName[name]
		if c == nil {
			c = &calls{key: name, changed: make(chan struct{})}
			objects.byName[name] = c
		}
		room, hung, changed := c.running < maxHung, c.abandoned >= maxHung, c.changed
		if room {
			c.running++
		}
		objects.Unlock()
		switch {
		case room:
			return c, nil
		case hung:
			return nil, fmt.Errorf("%s: %w: %d earlier calls are still blocked", object, ErrHung, maxHung)
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, fmt.Errorf("%s: %w: waiting for earlier calls: %w", object, ErrHung, ctx.Err())
		case <-timeout:
			return nil, fmt.Errorf("%s: %w: %d earlier calls are still running", object, ErrHung, maxHung)
		}
	}
}

// count adds to the counters and wakes the calls that wait.
func (c *calls) count(running, abandoned int) {
	objects.Lock()
	defer objects.Unlock()
	c.running, c.abandoned = c.running+running, c.abandoned+abandoned
	close(c.changed)
	c.changed = make(chan struct{})
	if c.running == 0 {
		delete(objects.byName, c.key)
	}
}
