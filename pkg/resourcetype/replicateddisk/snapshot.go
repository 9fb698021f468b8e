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

// keepBeforeResync returns nil once the primary may overwrite this copy.
func (d *disk) keepBeforeResync(ctx context.Context, c localCopy) error {
	// Each resynchronisation changes the generation.
	id := d.dataID("snapshot of " + position(c.Generations))
	// An inconsistent copy is empty, or had its snapshot before an earlier attempt.
	if c.Disk == drbd.Inconsistent || d.goal.Discard == id {
		return nil
	}
	if err := d.takeSnapshot(ctx, id, "resynchronisation from "+d.goal.Primary); err != nil {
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
	_, err = d.ask(ctx, request{Snapshot: true, StampOffset: d.lastStamp().Offset})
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
	if !lvm.IsVolume(d.spec.Device) {
		return nil
	}
	e, _, err := d.examine(ctx, stampOffset)
	if err != nil {
		return err
	}
	return d.takeSnapshot(ctx, d.dataID(e.id()), "file system check on "+d.peer().Name)
}

// takeSnapshot keeps the content of the backing device, if the device allows that.
func (d *disk) takeSnapshot(ctx context.Context, key, reason string) error {
	if !lvm.IsVolume(d.spec.Device) {
		d.inst.Log.Info("Repairing a copy without a snapshot, because it is not on LVM", "device", d.spec.Device)
		return nil
	}
	_, err := bounded.Do(ctx, "snapshot of "+d.spec.Device, snapshotLimit, func() (struct{}, error) {
		d.snapshotting.Lock()
		defer d.snapshotting.Unlock()
		// Killing LVM halfway can leave the volume suspended.
		return struct{}{}, d.ensureSnapshot(context.WithoutCancel(ctx), kept.Request{Key: key, Reason: reason})
	})
	return err
}

func (d *disk) ensureSnapshot(ctx context.Context, r kept.Request) error {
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
		taken := slices.ContainsFunc(entries, func(e kept.Entry) bool {
			return e.Key == r.Key && !e.Expires() && e.External != nil && volume.Has(*e.External)
		})
		if taken {
			return d.requireVerification()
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
	return d.requireVerification()
}
