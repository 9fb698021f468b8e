package replicateddisk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/observation"
	"github.com/quorate/quorate/pkg/bounded"
	"github.com/quorate/quorate/pkg/filesystem"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/blockio"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/drbd"
)

// observeLimit is how long a health check waits for /proc.
const observeLimit = 5 * time.Second

// LooksAlive checks that the device is primary and mounted.
func (t *Type) LooksAlive(ctx context.Context, inst *resourcetype.Instance) error {
	return t.with(inst, resourcetype.Goal{}, func(d *disk) error { return d.looksAlive(ctx) })
}

// looksAlive returns only failures that it has observed. A host that cannot read /proc for a moment, for example for
// lack of memory, must not stop a working disk. The I/O of IsAlive finds a real failure without /proc.
func (d *disk) looksAlive(ctx context.Context) error {
	failure, _ := inTime(ctx, d, func() error { return d.observeHealth(ctx) }) // nil if it has not answered
	return observation.Failure(failure)
}

// inTime keeps a read that hangs from using up a check's time, because a check that does not return fails the resource.
// The list of mounts, for example, cannot be read while the kernel changes any other mount.
func inTime[T any](ctx context.Context, d *disk, observe func() T) (T, error) {
	limit := observeLimit
	if end, limited := ctx.Deadline(); limited && ctx.Err() == nil {
		limit = min(limit, time.Until(end)/4)
	}
	// After a probe that has waited until ctx ended, the check must still see a freeze.
	return bounded.Do(context.WithoutCancel(ctx), "state of "+d.device.Path(), limit, func() (T, error) { return observe(), nil })
}

func (d *disk) observeHealth(ctx context.Context) error {
	s, err := d.promoted()
	if errors.Is(err, drbd.ErrMinorInUse) { // the minor may only have lost its link
		if _, err := d.device.Identify(ctx); errors.Is(err, drbd.ErrMinorInUse) {
			return fmt.Errorf("%s is not primary: %w", d.device.Path(), err)
		}
		s, err = d.promoted()
	}
	if observation.IsUnknown(err) {
		return err
	}

	limit := cmp.Or(d.inst.PendingTimeout, v1alpha1.DefaultPendingTimeout)
	if d.freeze.observe(err == nil && s.Frozen, time.Now()) > limit {
		return fmt.Errorf("I/O on %s has been frozen for longer than pendingTimeout (%s): the replica does not answer, and the cluster has not "+
			"recorded that it is out of sync; check the other nodes and the witness", d.device.Path(), limit)
	}
	if err != nil || d.spec.MountPath == "" {
		return err
	}
	return d.place().Mounted()
}

// Adopt implements resourcetype.Type. It waits until it has observed the disk, because an error stops the resource, and
// nil reports it as online.
func (t *Type) Adopt(ctx context.Context, inst *resourcetype.Instance) error {
	return t.with(inst, resourcetype.Goal{}, func(d *disk) error {
		return observation.Await(ctx, func() error { return d.observeHealth(ctx) })
	})
}

// Watch implements resourcetype.Watcher.
func (t *Type) Watch(ctx context.Context, inst *resourcetype.Instance) (<-chan error, error) {
	d, err := t.open(inst, resourcetype.Goal{})
	if err != nil {
		return nil, err
	}
	return filesystem.Watch(ctx, func() error { return d.observeHealth(ctx) }), nil
}

// IsAlive writes to the file system, or reads a raw device. A freeze is a failure only when it outlasts the pendingTimeout.
func (t *Type) IsAlive(ctx context.Context, inst *resourcetype.Instance) error {
	return t.with(inst, resourcetype.Goal{}, func(d *disk) error {
		if err := d.looksAlive(ctx); err != nil || d.seenFrozen(ctx) {
			return err
		}
		var err error
		if d.spec.MountPath == "" {
			err = blockio.Readable(ctx, d.device.Path(), d.device.Path())
		} else {
			err = d.place().Alive(ctx)
		}
		if errors.Is(err, filesystem.ErrFull) || err != nil && d.seenFrozen(ctx) {
			return nil // Maintain reports a full file system
		}
		return d.faults().Classify(ctx, err)
	})
}

// seenFrozen is frozen for a health check.
func (d *disk) seenFrozen(ctx context.Context) bool {
	frozen, _ := inTime(ctx, d, d.frozen)
	return frozen
}

func (d *disk) frozen() bool {
	s, err := d.device.Status()
	return err == nil && s.Frozen
}
