package reservation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/pkg/bounded"
)

// straggler is how long the other paths are waited for when one has answered; one that takes longer counts as dead.
const straggler = 500 * time.Millisecond

// Map is the device-mapper map of a multipath disk. Commands go to its paths, never to the map itself (O16).
type Map interface {
	// Paths are the paths that the map has now, whatever their state; the names are those of their devices.
	Paths() ([]Device, error)
	// Fail takes a path out of use, Reinstate puts it back.
	Fail(ctx context.Context, path string) error
	Reinstate(ctx context.Context, path string) error
}

// multipath is a disk with several paths (O18): every live path is registered with the same key, and a path that comes back is
// registered, and the holder read back, before it is used again. Dead paths stay out.
type multipath struct {
	name string
	m    Map
	gate ioGate
	// writer is the Key with which this host shares the disk, or 0.
	writer atomic.Uint64

	// mu is held during each method. Commands on slow paths may outlive the method that started them.
	mu sync.Mutex
	// wait is how much longer than the fastest path the others may take.
	wait time.Duration
	// paths are those of the last read.
	paths []*path
}

// NewMultipath returns the disk of a map; name is the map's own device, for messages.
func NewMultipath(name string, m Map) Device {
	gate, ok := m.(ioGate)
	if !ok {
		gate = noGate{}
	}
	return &multipath{name: name, m: m, gate: gate, wait: straggler}
}

func (d *multipath) Name() string { return d.name }

// SetPathWait changes how much longer than the fastest path the others may take before they count as dead.
func (d *multipath) SetPathWait(wait time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.wait = wait
}

// ReadStatus asks all paths at once and returns the first good answer. The other paths finish in the background.
func (d *multipath) ReadStatus(ctx context.Context) (Status, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.read(ctx)
}

func (d *multipath) read(ctx context.Context) (Status, error) {
	if err := errors.Join(ctx.Err(), d.refresh()); err != nil {
		return Status{}, err
	}
	answers, returned := make(chan answer, len(d.paths)), make(chan struct{})
	defer close(returned)
	defer d.startWait()
	for _, p := range d.paths {
		p.probe(context.WithoutCancel(ctx), answers, returned)
	}
	var failures []error
	for range d.paths {
		select {
		case a := <-answers:
			if a.err == nil {
				return a.status, nil
			}
			failures = append(failures, fmt.Errorf("path %s: %w", a.path.name, a.err))
		case <-ctx.Done():
			return Status{}, fmt.Errorf("%w: no path of %s has responded: %w", ErrPath, d.name, ctx.Err())
		}
	}
	return Status{}, fmt.Errorf("%w: none of the %d paths of %s responds: %w", ErrPath, len(d.paths), d.name, errors.Join(failures...))
}

// refresh takes over the map's current paths, and keeps what is known of each.
func (d *multipath) refresh() error {
	devices, err := d.m.Paths()
	if err != nil {
		return err
	}
	paths := make([]*path, 0, len(devices))
	for _, dev := range devices {
		p := newPath(dev.Name())
		if i := slices.IndexFunc(d.paths, func(known *path) bool { return known.name == p.name }); i >= 0 {
			p = d.paths[i]
		}
		p.dev = dev
		paths = append(paths, p)
	}
	d.paths = paths
	return nil
}

// startWait gives the commands that are still running their deadline.
func (d *multipath) startWait() {
	for _, p := range d.paths {
		p.startWait(d.wait)
	}
}

// live returns the paths that answered their last read in time.
func (d *multipath) live(ctx context.Context) ([]*path, error) {
	responsive := func() []*path {
		return slices.DeleteFunc(slices.Clone(d.paths), func(p *path) bool { return !p.responsive() })
	}
	if live := responsive(); len(live) > 0 {
		return live, nil
	}
	if _, err := d.read(ctx); err != nil {
		return nil, err
	}
	if live := responsive(); len(live) > 0 {
		return live, nil
	}
	return nil, fmt.Errorf("%w: no path of %s responds in time", ErrPath, d.name)
}

// everywhere sends a command on all live paths at once, and returns each path's outcome. Once one path has succeeded, it waits only
// d.wait for the others.
func (d *multipath) everywhere(ctx context.Context, f func(Device) error) (map[*path]error, error) {
	live, err := d.live(ctx)
	if err != nil {
		return nil, err
	}
	answers, outcomes := make(chan answer, len(live)), make(map[*path]error, len(live))
	for _, p := range live {
		outcomes[p] = fmt.Errorf("%w: no response", ErrPath)
		p.send(f, answers)
	}
	var late <-chan time.Time
	for range live {
		select {
		case a := <-answers:
			if outcomes[a.path] = a.err; a.err == nil && late == nil {
				late = time.After(d.wait)
			}
		case <-late:
			for _, p := range live {
				p.startWait(0)
			}
			return outcomes, nil
		}
	}
	return outcomes, nil
}

// anySuccess returns nil if one path carried the command out, and otherwise the errors of all.
func (d *multipath) anySuccess(outcomes map[*path]error) error {
	var failures []error
	for _, p := range d.paths {
		if err, sent := outcomes[p]; sent && err == nil {
			return nil
		} else if sent {
			failures = append(failures, fmt.Errorf("path %s: %w", p.name, err))
		}
	}
	return errors.Join(failures...)
}

// register sends a registration on each live path. It succeeds if one path took it, and no registered path lost its key.
func (d *multipath) register(ctx context.Context, key Key, f func(Device) error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	outcomes, err := d.everywhere(ctx, f)
	if err != nil {
		return err
	}
	var lost error
	for p, err := range outcomes {
		conflict := errors.Is(err, ErrConflict)
		if conflict && p.key != 0 && p.key != key {
			lost = fmt.Errorf("path %s, which was registered: %w", p.name, err)
		}
		p.key, p.doubtful = 0, err != nil && !conflict
		if err == nil {
			p.key = key
		}
	}
	if lost != nil {
		return lost
	}
	return d.anySuccess(outcomes)
}

// once sends a command on one live path, and on the next one if that path fails or lacks the key. Each command is harmless to repeat:
// a preempt whose victim is gone and a second reserve change nothing.
//
// Paths whose registration may have arrived late are skipped. Such a registration can outlive a preempt that removed the key from the
// other paths, so that a witness challenger would appear to have waited (R8a). A conflict makes the caller start again, and ends the doubt.
func (d *multipath) once(ctx context.Context, key Key, f func(Device) error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	live, err := d.live(ctx)
	if err != nil {
		return err
	}
	var registered, others []*path
	for _, p := range live {
		switch {
		case p.key == key:
			registered = append(registered, p)
		case !p.doubtful:
			others = append(others, p)
		}
	}
	result := ErrConflict
	for _, p := range slices.Concat(registered, others) {
		switch err := retryAttention(func() error { return f(p.dev) }); {
		case errors.Is(err, ErrConflict):
		case errors.Is(err, ErrPath) && !errors.Is(err, bounded.ErrHung): // the caller must learn of a command that may still arrive
			result = err
		default:
			return err
		}
	}
	if errors.Is(result, ErrConflict) {
		for _, p := range live {
			p.doubtful = false
		}
	}
	return result
}

// Register changes the key on each live path. A path that has the new one already, from an attempt that was cut short, is well.
func (d *multipath) Register(ctx context.Context, old, key Key) error {
	return d.register(ctx, key, func(p Device) error {
		err := retryAttention(func() error { return p.Register(ctx, old, key) })
		if errors.Is(err, ErrConflict) && key != 0 && old != key {
			err = retryAttention(func() error { return p.Register(ctx, key, key) })
		}
		return err
	})
}

func (d *multipath) RegisterIgnore(ctx context.Context, key Key) error {
	return d.register(ctx, key, func(p Device) error {
		return retryAttention(func() error { return p.RegisterIgnore(ctx, key) })
	})
}

func (d *multipath) Reserve(ctx context.Context, key Key) error {
	return d.once(ctx, key, func(p Device) error { return p.Reserve(ctx, key) })
}

// Release goes to every live path, since only the one that holds the reservation can release it.
func (d *multipath) Release(ctx context.Context, key Key) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	outcomes, err := d.everywhere(ctx, func(p Device) error {
		return retryAttention(func() error { return p.Release(ctx, key) })
	})
	if err != nil {
		return err
	}
	return d.anySuccess(outcomes)
}

func (d *multipath) PreemptAbort(ctx context.Context, key, victim Key) error {
	interrupted := false
	err := d.once(ctx, key, func(p Device) error {
		err := p.PreemptAbort(ctx, key, victim)
		interrupted = interrupted || !Refused(err)
		return err
	})
	return afterInterruption(interrupted, err)
}

func (d *multipath) Clear(ctx context.Context, key Key) error {
	return d.once(ctx, key, func(p Device) error { return p.Clear(ctx, key) })
}

// LUNReset tries each live path until one resets the disk. It reports ErrUnsupported if none does and at least one has refused.
func (d *multipath) LUNReset(ctx context.Context) error {
	return d.inTurn(ctx, func(p Device) error { return p.LUNReset(ctx) })
}

// Identity asks the first path that answers.
func (d *multipath) Identity(ctx context.Context) (name string, err error) {
	err = d.inTurn(ctx, func(p Device) (err error) {
		name, err = Identity(ctx, p)
		return err
	})
	return name, err
}

// inTurn calls f on one live path after another until it succeeds. A disk's own answer takes precedence over a path's failure.
func (d *multipath) inTurn(ctx context.Context, f func(Device) error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	live, result := d.live(ctx)
	for _, p := range live {
		err := f(p.dev)
		if err == nil {
			return nil
		}
		if result == nil || !errors.Is(err, ErrPath) {
			result = err
		}
	}
	return result
}

// Pending reports whether a command may still be in the kernel on any path.
func (d *multipath) Pending() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.ContainsFunc(d.paths, func(p *path) bool {
		tracked, ok := p.dev.(interface{ Pending() bool })
		return !ok || tracked.Pending()
	})
}
