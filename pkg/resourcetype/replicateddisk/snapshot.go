package replicateddisk

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/pkg/bounded"
	"github.com/quorate/quorate/pkg/resourcetype/internal/blockio"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/drbd"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/lvm"
)

const (
	snapshotLimit = 2 * time.Minute
	// maxVerifiedSnapshots is how many snapshots with a verified replacement stay beside a new one.
	maxVerifiedSnapshots = 1
	// snapshotRecords is a directory in the agent's state directory.
	snapshotRecords = "kept-snapshots"

	noSnapshotsNote = "The device is not an LVM volume, so a resynchronisation takes no snapshot and cannot be undone."
)

// snapshots is outside Goal.StateDir, which is deleted with the Resource.
func (d *disk) snapshots() kept.Store {
	return kept.Store{
		Dir:      filepath.Join(d.goal.AgentStateDir, snapshotRecords, d.inst.Resource.UID),
		StateDir: d.goal.AgentStateDir,
		Owner:    d.inst.Resource.Namespace + "/" + d.inst.Resource.Name,
	}
}

// lacksSnapshots reports whether the backing device is known not to be a logical volume.
func (d *disk) lacksSnapshots() bool {
	isVolume, err := lvm.IsVolume(d.spec.Device)
	return err == nil && !isVolume
}

// keepBeforeResync returns nil once the primary may overwrite this copy. A routine resynchronisation only adds the
// writes that the copy has missed.
func (d *disk) keepBeforeResync(ctx context.Context, c localCopy, routine bool) error {
	// Each resynchronisation changes the generation.
	id := d.dataID("snapshot of " + position(c.Generations))
	// An inconsistent copy is empty, or had its snapshot before an earlier attempt.
	if c.Disk == drbd.Inconsistent || d.goal.Discard == id {
		return nil
	}
	r := kept.Request{Key: id, Reason: "resynchronisation from " + d.goal.Primary}
	if err := d.takeSnapshot(ctx, r, routine); err != nil {
		return d.snapshotFailed(err, id)
	}
	return nil
}

// keepBeforeFsck has the replica take a snapshot, because DRBD replicates the repair of damage that only this copy may
// have. An unconnected replica takes one when it connects. A routine check goes ahead without a snapshot.
func (d *disk) keepBeforeFsck(ctx context.Context, c localCopy) error {
	mayRepair := d.spec.MountPath != "" && d.spec.FSType == "ext4" && d.spec.Fsck != v1alpha1.FsckSkip
	if !mayRepair || !replicates(c.Status, d.peer()) {
		return nil
	}
	found, err := blockio.Look(ctx, d.device.Path())
	willCheck := found.Damaged || found.Due || d.spec.Fsck == v1alpha1.FsckForce
	if err != nil || !willCheck {
		return err
	}
	last, err := d.lastStamp()
	if err == nil {
		_, err = d.ask(ctx, request{Snapshot: true, StampOffset: last.Offset})
	}
	if err != nil && found.Damaged {
		return d.repairWaits(err)
	}
	if err != nil {
		d.inst.Log.Error(err, "Failed to take a snapshot of the replica; the file system check cannot be undone")
	}
	return nil
}

// serveSnapshot is the replica's side of keepBeforeFsck.
func (d *disk) serveSnapshot(ctx context.Context, stampOffset int64) error {
	if d.lacksSnapshots() {
		return nil
	}
	if err := d.readDiscards(); err != nil {
		return err
	}
	e, _, err := d.examine(ctx, stampOffset)
	if err != nil {
		return err
	}
	return d.takeSnapshot(ctx, kept.Request{Key: d.dataID(e.id()), Reason: "file system check on " + d.peer().Name}, false)
}

// takeSnapshot keeps the content of the backing device, if the device allows that.
func (d *disk) takeSnapshot(ctx context.Context, r kept.Request, routine bool) error {
	if d.lacksSnapshots() {
		d.inst.Log.Info("Repairing a copy without a snapshot, because it is not on LVM", "device", d.spec.Device)
		return nil
	}
	_, err := bounded.Do(ctx, "snapshot of "+d.spec.Device, snapshotLimit, func() (struct{}, error) {
		d.snapshotting.Lock()
		defer d.snapshotting.Unlock()
		// Killing LVM halfway can leave the volume suspended.
		return struct{}{}, d.ensureSnapshot(context.WithoutCancel(ctx), r, routine)
	})
	return err
}

// ensureSnapshot returns nil once the copy has a snapshot that does not expire before the repair has been verified.
func (d *disk) ensureSnapshot(ctx context.Context, r kept.Request, routine bool) error {
	store := d.snapshots()
	for {
		volume, err := lvm.Find(ctx, d.spec.Device)
		if err != nil || volume.OptedOut() {
			return err
		}
		entries, err := store.List()
		if err != nil {
			return err
		}
		if e, found := reusable(volume, entries, r.Key, routine); found {
			return d.reuseSnapshot(e)
		}
		noRoom := volume.CheckRoom()
		switch id := expendable(entries, noRoom != nil); {
		case id != "":
			if err := store.Discard(ctx, id); err != nil {
				return err
			}
		case noRoom != nil:
			return noRoom
		default:
			return d.createSnapshot(ctx, volume, r)
		}
	}
}

// reusable returns the existing snapshot that serves for a repair, if there is one.
//
// An unverified snapshot serves if there is no room for another. It is an older way back, but waiting would never end:
// a snapshot gives way only after a verification, which needs the resynchronisation that waits. It also serves for a
// routine resynchronisation, because each classic snapshot slows every write.
func reusable(volume lvm.Volume, entries []kept.Entry, key string, routine bool) (kept.Entry, bool) {
	// A record is written before its snapshot, so only LVM knows which snapshots exist.
	existing := slices.DeleteFunc(slices.Clone(entries), func(e kept.Entry) bool {
		return e.External == nil || !volume.Has(*e.External)
	})
	noRoom := volume.CheckRoom() != nil

	for _, e := range slices.Backward(existing) {
		if !e.Expires() {
			return e, e.Key == key || routine || noRoom
		}
	}

	// A thin snapshot shares its blocks, so giving up the last one might leave neither room nor a way back.
	if noRoom && volume.Thin() && len(existing) == 1 {
		return existing[0], true
	}
	return kept.Entry{}, false
}

// reuseSnapshot makes an existing snapshot last until the coming repair has been verified. A comparison that began after
// an unverified snapshot continues, because it would never end on a replica that reconnects often.
func (d *disk) reuseSnapshot(e kept.Entry) error {
	if e.Expires() {
		if err := d.requireVerification(time.Now()); err != nil {
			return err
		}
		return d.snapshots().Doubt()
	}
	after, err := d.verificationRequiredAfter()
	if err != nil || after >= e.Created.Unix() {
		return err
	}
	return d.requireVerification(time.Now())
}

// expendable returns the id of the snapshot that gives way to a new one, or "". Only one whose replacement has been
// verified does: the new snapshot keeps that replacement.
func expendable(entries []kept.Entry, needsRoom bool) string {
	replaced := slices.DeleteFunc(slices.Clone(entries), func(e kept.Entry) bool { return !e.Expires() })
	if len(replaced) > maxVerifiedSnapshots || needsRoom && len(replaced) > 0 {
		return replaced[0].ID
	}
	return ""
}

// createSnapshot writes the record first, so that no crash leaves a snapshot that is not listed.
func (d *disk) createSnapshot(ctx context.Context, volume lvm.Volume, r kept.Request) error {
	name := fmt.Sprintf("quorate-drbd%d-%.10s", d.spec.Minor, strings.ToLower(rand.Text()))
	entry, err := d.snapshots().Record(r, volume.Describe(name))
	if err != nil {
		return err
	}
	if err := volume.Snapshot(ctx, name); err != nil {
		return errors.Join(err, d.snapshots().Discard(ctx, entry.ID))
	}
	d.inst.Log.Info("Took a snapshot before a repair", "device", d.spec.Device, "id", entry.ID, "reason", r.Reason)
	return d.requireVerification(time.Now())
}
