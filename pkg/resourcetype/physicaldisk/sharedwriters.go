package physicaldisk

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/holding"
	"github.com/quorate/quorate/pkg/resourcetype/internal/blockio"
)

var _ resourcetype.Sharer = (*Type)(nil)

// Writer implements resourcetype.Sharer.
func (*Type) Writer(inst *resourcetype.Instance) (reservation.Key, bool) {
	p, r, _ := load(inst) // an unreadable record has no key
	return r.Writer, p != nil && p.SharedWriters
}

// WithDevice implements resourcetype.Sharer.
func (t *Type) WithDevice(inst *resourcetype.Instance, f func(reservation.Device) error) error {
	_, r, err := load(inst)
	if err != nil {
		return err
	}
	if len(r.Disks) == 0 {
		return errNotReserved
	}
	return t.disks.With(inst, r.Disks[0], f)
}

// keyOwner returns the instance from which the disk's keys are made.
func keyOwner(inst *resourcetype.Instance, p *v1alpha1.PhysicalDisk) (owner *resourcetype.Instance, err error) {
	if !p.SharedWriters {
		return inst, nil
	}
	writer := *inst
	writer.ClusterID, err = reservation.WriterClusterID(inst.ClusterID, inst.Resource.Namespace, inst.Resource.Name)
	return &writer, err
}

// findShared finds and identifies a disk with shared writers. It changes nothing but r.
func (t *Type) findShared(ctx context.Context, inst *resourcetype.Instance, p *v1alpha1.PhysicalDisk, r *record) error {
	l, err := t.host.Layout(ctx, p)
	if err != nil {
		return err
	}
	if !slices.Equal(l.Disks, []string{l.Device}) {
		return fmt.Errorf("%s is not a whole disk, which sharedWriters needs: name the disk itself", p.Device)
	}
	r.Identity, err = t.identify(ctx, inst, p, *r, l)
	r.Disks = l.Disks
	return err
}

// join registers this node as a new writer.
func (t *Type) join(ctx context.Context, inst *resourcetype.Instance, p *v1alpha1.PhysicalDisk, r *record) error {
	if err := t.findShared(ctx, inst, p, r); err != nil {
		return err
	}
	// Claim empties the page cache, so no write of a fenced predecessor can go out under the new key.
	release, err := t.host.Claim(r.Disks[0])
	if err != nil {
		return err
	}
	defer release()
	found, err := blockio.Look(ctx, r.Disks[0])
	if err != nil {
		return err
	}
	if found.Name != "" {
		return fmt.Errorf("%s contains %s, which shared writers would destroy: name another device, or erase this one with wipefs", p.Device, found.Name)
	}
	owner, err := keyOwner(inst, p)
	if err != nil {
		return err
	}
	const lowest = 2 // ClearForeign uses 1
	if r.Writer, err = holding.Key(owner, lowest+rand.N(model.MaxEpoch-lowest)); err != nil {
		return err
	}
	// Saved first: the other members preempt a key that this node does not know (O51).
	r.Online = false
	if err := inst.Save(*r); err != nil {
		return err
	}
	return t.WithDevice(inst, func(dev reservation.Device) error { return reservation.Join(ctx, dev, r.Writer, inst.MayStart) })
}
