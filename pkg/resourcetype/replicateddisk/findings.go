package replicateddisk

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/blocks"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/drbd"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/lvm"
)

// Reasons of this type's instances.
const (
	reasonModuleMissing  = "ModuleMissing"
	reasonMinorInUse     = "MinorInUse"
	reasonDeviceUnusable = "DeviceUnusable"
	reasonUnequalSizes   = "UnequalSizes"
	reasonWaitingForPeer = "WaitingForPeer"
	reasonNoAddress      = "NoAddress"
	reasonCannotListen   = "CannotListen"
	reasonDiskFailed     = "DiskFailed"
	reasonSnapshotFailed = "SnapshotFailed"

	reasonNotStamped         = "NotStamped"
	reasonCopiesDiffer       = "CopiesDiffer"
	reasonVerificationFailed = "VerificationFailed"
)

// finding is a state that an operator should know of. Reconcile reports it in place of an error.
type finding struct{ reason, message, dataID string }

func (f *finding) Error() string { return f.message }

// readDiscards must precede dataID. With a wrong text, an old request would discard the same data again.
func (d *disk) readDiscards() (err error) {
	d.discards, err = d.marker(discarded).text()
	return err
}

func (d *disk) dataID(fingerprint string) string {
	sum := sha256.Sum256([]byte(d.discards + "/" + fingerprint))
	return fmt.Sprintf("%x", sum[:8])
}

func (d *disk) command(verb string) string {
	return fmt.Sprintf(manual.Commands("`kubectl quorate %s %s --node %s -n %s`"), verb, d.inst.Resource.Name, d.inst.NodeName, d.inst.Resource.Namespace)
}

func describe(kind string) string {
	if kind == "" {
		return "data of an unknown format"
	}
	return "data of type " + kind
}

func (d *disk) foreign(c drbd.Content) *finding {
	return &finding{v1alpha1.InstanceReasonForeignData, fmt.Sprintf(
		"%s holds %s, and is left untouched. To keep the data, copy it elsewhere, or recreate the Resource with another device. "+
			"To destroy all of it and use the device, run %s.", d.spec.Device, describe(c.Kind), d.command("reinitialize")), d.dataID(c.Fingerprint)}
}

// unadopted is a device on which an administrator has created metadata behind existing data.
func (d *disk) unadopted(c drbd.Content) *finding {
	return &finding{v1alpha1.InstanceReasonForeignData, fmt.Sprintf(
		"%s holds %s and unused DRBD metadata, and is left untouched. To serve this data in place of any on the other node, run %s. "+
			"To destroy all of it, run %s.", d.spec.Device, describe(c.Kind), d.command("promote"), d.command("reinitialize")), d.dataID(c.Fingerprint)}
}

func (d *disk) diverged(own drbd.Generations, relation drbd.Relation) *finding {
	reason, what := v1alpha1.InstanceReasonDiverged, "writes that the primary "+d.goal.Primary+" lacks"
	if relation == drbd.Unrelated {
		reason, what = v1alpha1.InstanceReasonForeignData, "DRBD data that is unrelated to that of the primary "+d.goal.Primary
	}
	return &finding{reason, fmt.Sprintf(
		"%s holds %s. It is left untouched, and nothing is replicated. To lose what only this copy has and replicate again, run %s. "+
			"To use this copy and lose what only %s has, power that node off and run %s.",
		d.spec.Device, what, d.command("reinitialize"), d.goal.Primary, d.command("promote")), d.dataID(position(own))}
}

func (d *disk) unequalSizes(own, peer int64) *finding {
	return &finding{reasonUnequalSizes, fmt.Sprintf(
		"%s has %d bytes here and %d bytes on %s, and is left untouched. Enlarging the smaller device to the same size loses nothing. "+
			"Shrinking the larger one loses any data on it.", d.spec.Device, own, peer, d.peer().Name), ""}
}

func (d *disk) noAddress() *finding {
	network := "a network that carries heartbeats"
	if d.spec.Network != "" {
		network = "the network " + d.spec.Network
	}
	return &finding{reasonNoAddress, "Nothing is replicated: the resource needs exactly two possible owners, each with an address on " + network + ".", ""}
}

func (d *disk) diskFailed() *finding {
	return &finding{reasonDiskFailed, fmt.Sprintf(
		"%s has failed and may lack writes: see the kernel log. Quorate synchronises it from the primary once it works again or is replaced by "+
			"a blank device. If the other copy is lost, %s loses the writes since the failure.", d.spec.Device, d.command("promote")), ""}
}

func (d *disk) dataMissing() *finding {
	return &finding{v1alpha1.InstanceReasonMissingWrites, fmt.Sprintf(
		"%[1]s lacks data that it once had: it may have been overwritten, or restored from a snapshot. The group can start on %[2]s without "+
			"loss if that copy is intact and in sync. To serve this copy and lose what only %[2]s has, run %[3]s.",
		d.spec.Device, d.peer().Name, d.command("promote")), ""}
}

func (d *disk) copiesDiffer(found differences, summary string) *finding {
	return &finding{reasonCopiesDiffer, strings.TrimSpace(fmt.Sprintf(
		"%[1]s differs from the copy on %[2]s in %[3]d KiB, starting at byte %[4]d. Either may be the damaged one, so Quorate repairs neither. "+
			"To keep the blocks of %[2]s and lose these, run %[5]s. To keep these, move the group here and reinitialize %[2]s. %[6]s",
		d.spec.Device, d.goal.Primary, found.Blocks*blocks.Size>>10, found.First, d.command("reinitialize"), summary)),
		d.dataID(fmt.Sprint("differs at ", found.First))}
}

func (d *disk) snapshotFailed(err error, dataID string) *finding {
	return &finding{reasonSnapshotFailed, fmt.Sprintf(
		"Nothing is replicated until %s has a snapshot: %v. Add space, or see `quorate-agent kept list` on this node. "+
			"To overwrite this copy without a snapshot, run %s. To take none in future, give the volume the LVM tag %s.",
		d.spec.Device, err, d.command("reinitialize"), lvm.OptOutTag), dataID}
}

func (d *disk) repairWaits(err error) *finding {
	return &finding{reasonSnapshotFailed, fmt.Sprintf(
		"The file system needs a repair, which waits for a snapshot of %s on %s: %v. Add space there, or give that "+
			"volume the LVM tag %s.", d.spec.Device, d.peer().Name, err, lvm.OptOutTag), ""}
}

// notStamped returns nil if err is nil.
func notStamped(err error) *finding {
	if err == nil {
		return nil
	}
	return &finding{reasonNotStamped, "A disk that returns to an older snapshot may go unnoticed, because the stamp cannot be written: " + err.Error() + ".", ""}
}

// explain says why an unconnected copy is not promoted automatically. It returns nil if DRBD has no objection.
func (d *disk) explain(c localCopy) error {
	switch {
	case c.failed:
		return d.diskFailed()
	case c.reverted:
		return d.dataMissing()
	case c.defers:
		return &finding{v1alpha1.InstanceReasonOutOfSync, fmt.Sprintf(
			"This replica has crashed, and may lack the last writes of %s. Starting the group there loses nothing. "+
				"To use this copy, run %s. Without an API server, delete %s on this node.",
			d.peer().Name, d.command("promote"), d.marker(interrupted)), ""}
	case c.partial():
		return &finding{v1alpha1.InstanceReasonNotReady, "The copy is partly synchronised, and is unusable until the primary completes it.", ""}
	case c.Disk == drbd.Outdated:
		return &finding{v1alpha1.InstanceReasonOutOfSync, "DRBD has marked the copy as outdated. Bringing the other node back loses nothing. " +
			d.command("promote") + " loses the writes since then.", ""}
	}
	return nil
}

func moduleMissing(err error) *finding {
	return &finding{reasonModuleMissing, fmt.Sprintf(
		"DRBD 8.4 is not available: %v. The device is left untouched. Install drbd-utils and a kernel with the in-tree drbd module.", err), ""}
}

func position(g drbd.Generations) string { return fmt.Sprintf("DRBD generation %016X", g.Current) }
