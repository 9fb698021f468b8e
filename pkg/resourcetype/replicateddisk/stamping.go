package replicateddisk

import (
	"context"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/drbd"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/stamp"
)

// DRBD keeps one generation for as long as the copies stay connected, so it cannot tell a copy from a month-old snapshot of it.
// The primary therefore advances a counter in the file system, the stamp. It does so only while the peer has every write, so the
// stamps of two undamaged copies differ by at most the one write that was in flight, however long they have been apart.
// A raw device has the stamp at its end, if the spec reserves that.
const (
	stampsInFlight = 1
	// stampInterval is the age from which a snapshot is recognised.
	stampInterval = 5 * time.Second
)

// predates reports whether a has missed more of b's steps than a lost connection explains.
//
// Only the stamps of a raw device can have different offsets. Such a device never shrinks, and its counter starts again
// at each new end, so the smaller copy has missed all steps of the larger one.
func predates(a, b stamp.Stamp) bool {
	if a.Offset != b.Offset {
		return a.Offset < b.Offset && stampsInFlight < b.Count
	}
	return a.Count+stampsInFlight < b.Count
}

// advanceStamp makes every earlier state of the disk recognisable. The caller holds d.stamping.
func (d *disk) advanceStamp() (last stamp.Stamp, err error) {
	if !d.spec.ReserveLastMiB && (!d.hasStamp() || d.place().Mounted() != nil) {
		return last, nil //nolint:nilerr // the health checks report a missing mount
	}
	for range stampsInFlight + 1 {
		s, err := d.promoted()
		if err != nil || !s.Mirrored() {
			return last, err
		}
		call := outside.Call{Kind: outside.Write, Name: "advance stamp", Args: []string{d.device.Path()}}
		if last, err = outside.Do(context.Background(), call, d.writeStamp); err != nil {
			return last, err
		}
	}
	return last, nil
}

func (d *disk) writeStamp() (stamp.Stamp, error) {
	if d.spec.ReserveLastMiB {
		return stamp.AdvanceRaw(d.device.Path(), d.inst.Resource.UID)
	}
	return stamp.Advance(d.spec.MountPath, unix.Mkdev(drbd.Major, uint32(d.spec.Minor)), d.inst.Resource.UID)
}

// keepStamping advances the stamp when that is due, and reports the last failure. It writes in the background, because only a later
// Reconcile can release frozen I/O.
func (d *disk) keepStamping() error {
	if time.Since(d.stampedAt) >= stampInterval && d.stampRunning.CompareAndSwap(false, true) {
		d.stampedAt = time.Now()
		go func() {
			defer d.stampRunning.Store(false)
			d.stamping.Lock()
			last, err := d.advanceStamp()
			d.stamping.Unlock() // an unmount must not wait for the state directory
			if err == nil && last.Count > 0 {
				err = store(d.marker(stamped), last)
			}
			d.stampFailure.Store(notStamped(err))
		}()
	}
	if f := d.stampFailure.Load(); f != nil {
		return f
	}
	return nil
}

// lastStamp returns the stamp that this host wrote last. If it has followed another primary since, only the offset is set.
func (d *disk) lastStamp() (stamp.Stamp, error) { return load[stamp.Stamp](d.marker(stamped)) }

// readStamp reads the stamp of the attached device. That of a raw device is always at the copy's own end: an offset
// from before a growth lies in the guest's part, which may hold anything.
func (d *disk) readStamp(ctx context.Context, offset int64) (stamp.Stamp, error) {
	if d.spec.ReserveLastMiB {
		size, err := d.device.Size()
		if err != nil {
			return stamp.Stamp{}, err
		}
		offset = stamp.RawOffset(size)
	}
	return stamp.Read(ctx, d.spec.Device, offset, d.inst.Resource.UID)
}
