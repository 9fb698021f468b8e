package reservation

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// ioGate is a Map that can hold back its I/O. Failing a path is no substitute: multipathd reinstates any path that passes its checker.
type ioGate interface {
	// Begin records an admission, so that another process can finish it once end is called or this process has died.
	Begin(ctx context.Context, a admission) (end func(), err error)
	// Suspend returns when no I/O is in flight and new I/O is queued. Resume undoes it, even if Suspend failed.
	Suspend(ctx context.Context) error
	Resume(ctx context.Context) error
	// Suspended reports whether a Suspend, by this process or an earlier one, still lacks its Resume.
	Suspended() bool
}

// admission is the key with which a path is being registered.
type admission struct {
	Key Key `json:"key"`
	// SharedKey equals Key if the disk has several writers.
	SharedKey Key `json:"sharedKey,omitempty"`
}

// noGate stands in for a Map that cannot hold back its I/O.
type noGate struct{}

func (noGate) Begin(context.Context, admission) (func(), error) { return func() {}, nil }

func (noGate) Suspend(context.Context) error { return nil }
func (noGate) Resume(context.Context) error  { return nil }
func (noGate) Suspended() bool               { return false }

// keepPaths registers paths that came back, and takes dead ones out of use (O18). The status has just been found to be me's alone.
func (d *multipath) keepPaths(ctx context.Context, me Key, mayAct func() error) error {
	if err := d.resumeAdmission(ctx, me); err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, p := range d.paths {
		usable := p.responsive()
		if usable && p.key != me {
			var err error
			if usable, err = d.admit(ctx, p, me, mayAct); err != nil {
				return err
			}
		}
		if err := d.use(ctx, p, usable); err != nil {
			return err
		}
	}
	return nil
}

// AvoidSlowPaths takes the paths that do not respond out of use, so that the next I/O through the map does not wait for their timeout.
func (d *multipath) AvoidSlowPaths(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if _, err := d.read(ctx); err != nil {
		return err
	}
	live, err := d.live(ctx)
	if err != nil {
		return err
	}
	for _, p := range d.paths {
		err = errors.Join(err, d.use(ctx, p, slices.Contains(live, p)))
	}
	return err
}

// use fails or reinstates a path in the map.
func (d *multipath) use(ctx context.Context, p *path, usable bool) error {
	if p.out != usable {
		return nil
	}
	change := d.m.Fail
	if usable {
		change = d.m.Reinstate
	}
	if err := change(ctx, p.name); err != nil {
		return err
	}
	p.out = !usable
	return nil
}

// admit makes sure that a path is registered, and reports whether it may be used. Most paths keep their registration through a
// failure; registering the same key again finds that out and changes nothing.
func (d *multipath) admit(ctx context.Context, p *path, me Key, mayAct func() error) (bool, error) {
	err := retryAttention(func() error { return p.dev.Register(ctx, me, me) })
	switch {
	case errors.Is(err, ErrConflict):
		p.out = false // multipathd may have reinstated it
		if err = d.registerPath(ctx, p, me, mayAct); err != nil {
			return false, err
		}
		p.out = p.key == me // so that use reinstates or fails it, whatever the map's state is
	case err == nil:
		p.key, p.doubtful = me, false
	case !errors.Is(err, ErrPath):
		return false, fmt.Errorf("registering path %s of %s: %w", p.name, d.name, err)
	}
	return p.key == me, nil
}

// registerPath registers a path of a disk that may be in use. If another host preempts this one just before the REGISTER, the new
// registration undoes that fence. So the node needs its lease, and the map's I/O is held until a later read has shown who holds the disk.
// Without the lease the path stays unregistered until a later check.
func (d *multipath) registerPath(ctx context.Context, p *path, me Key, mayAct func() error) error {
	leased := func() bool { return mayAct == nil || mayAct() == nil }
	if !leased() {
		return nil
	}
	end, err := d.gate.Begin(ctx, admission{Key: me, SharedKey: Key(d.writer.Load())})
	if err != nil {
		return fmt.Errorf("%w: preparing to register path %s of %s: %w", ErrPath, p.name, d.name, err)
	}
	defer end()
	return d.registerSuspended(ctx, p, me, leased)
}

func (d *multipath) registerSuspended(ctx context.Context, p *path, me Key, leased func() bool) error {
	cleanup := context.WithoutCancel(ctx)
	if err := d.gate.Suspend(ctx); err != nil {
		return errors.Join(fmt.Errorf("%w: suspending %s to register path %s: %w", ErrPath, d.name, p.name, err), d.gate.Resume(cleanup))
	}
	st, err := d.read(ctx)
	if err == nil {
		err = d.notPreempted(st, me, 0)
	}
	if err != nil || !p.responsive() || !leased() {
		return errors.Join(err, d.gate.Resume(cleanup))
	}
	registerErr := retryAttention(func() error { return p.dev.Register(cleanup, 0, me) })
	if err := d.endAdmission(cleanup, me); err != nil {
		// This path had no registration before, so it cannot hold the reservation, and unregistering it releases nothing.
		if !errors.Is(err, ErrLost) && retryAttention(func() error { return p.dev.Register(cleanup, me, 0) }) == nil {
			return errors.Join(err, d.gate.Resume(cleanup))
		}
		return err
	}
	if registerErr == nil {
		p.key, p.doubtful = me, false
	} else if !errors.Is(registerErr, ErrPath) && !errors.Is(registerErr, ErrConflict) {
		return fmt.Errorf("registering path %s of %s: %w", p.name, d.name, registerErr)
	}
	return nil
}

// endAdmission resumes the map once me either holds the disk or has no registration on it. Until a read shows one of the two, the map
// stays suspended.
func (d *multipath) endAdmission(ctx context.Context, me Key) error {
	st, err := d.read(ctx)
	if err != nil {
		return err
	}
	lost := d.notPreempted(st, me, 1)
	if lost != nil && slices.Contains(st.Keys, me) {
		_, _ = d.everywhere(ctx, func(p Device) error { // the next read shows the outcome
			return retryAttention(func() error { return p.Register(ctx, me, 0) })
		})
		if st, err = d.read(ctx); err != nil || slices.Contains(st.Keys, me) {
			return fmt.Errorf("%w; its I/O stays suspended because this node's key could not be removed", lost)
		}
	}
	return errors.Join(lost, d.gate.Resume(ctx))
}

// resumeAdmission finishes an admission that an error or the agent's death interrupted.
func (d *multipath) resumeAdmission(ctx context.Context, me Key) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.gate.Suspended() {
		return nil
	}
	return d.endAdmission(ctx, me)
}

// awaitRegistrations waits for registrations on slow paths. One that arrived after a successor's preempt would undo the fence.
func (d *multipath) awaitRegistrations(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, p := range d.paths {
		if p.lastSend == nil {
			continue
		}
		select {
		case <-p.lastSend:
		case <-ctx.Done():
			return fmt.Errorf("%w: path %s of %s has not finished registering: %w", ErrPath, p.name, d.name, ctx.Err())
		}
	}
	return nil
}
