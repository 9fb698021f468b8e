package backup

import (
	"cmp"

	"k8s.io/apimachinery/pkg/types"

	"github.com/quorate/quorate/api/v1alpha1"
)

// HeldDataAnnotation marks a Resource whose storage has held data, if the user who restored it may not write its status.
//
// Any editor of the Resource can set it, so it only forbids the creation of empty storage. It must never become
// status.provisioned, which also lets the hosts stop stray copies and mount a disk over files.
const HeldDataAnnotation = "quorate.io/held-data"

// MarkedAsHeldData reports whether the resource has HeldDataAnnotation.
func MarkedAsHeldData(r *v1alpha1.Resource) bool { return r.Annotations[HeldDataAnnotation] == "true" }

// Inherit gives a resource the part of its predecessor's status that protects the data. It is the one rule for every
// command that replaces a Resource by another object: backup, restore, recover, init --from and rename.
func Inherit(next, old *v1alpha1.Resource) {
	to, from := &next.Status, &old.Status

	// The hosts find a resource's checkpoint and records by its identity, and its former group may still hold it.
	to.OriginalUID = old.Identity()
	to.GroupName = cmp.Or(from.GroupName, to.GroupName)

	// Disks and checkpoints reject or misorder an epoch that starts again (O7).
	to.Epoch = max(to.Epoch, from.Epoch)

	// These two keep the hosts from replacing missing data with an empty disk, database or set of files.
	to.Provisioned = to.Provisioned || from.Provisioned
	if hasSave(from) && !hasSave(to) {
		to.Checkpoint = &v1alpha1.CheckpointStatus{State: from.Checkpoint.State, Version: from.Checkpoint.Version}
	}
}

func hasSave(s *v1alpha1.ResourceStatus) bool {
	return s.Checkpoint != nil && s.Checkpoint.Version != ""
}

// ForNewCluster returns a saved resource as hosts that have never run it can inherit it.
func ForNewCluster(saved *v1alpha1.Resource) *v1alpha1.Resource {
	r := saved.DeepCopy()
	r.Status.GroupName = "" // no group of these hosts holds it

	// New hosts have no saves, so the operator puts the files back. A virtual machine still waits for an acceptance,
	// because a host would create its missing UEFI variables and TPM state again, empty.
	if r.Spec.VirtualMachine == nil {
		r.Status.Checkpoint = nil
	}
	return r
}

// HasHeldData reports whether a successor of the resource must not start with empty storage.
func HasHeldData(r *v1alpha1.Resource) bool { return r.Status.Provisioned || hasSave(&r.Status) }

// savedStatus reduces a resource's status to what Inherit reads. The file has the identity as metadata.uid.
func savedStatus(r *v1alpha1.Resource) (types.UID, v1alpha1.ResourceStatus) {
	heir := &v1alpha1.Resource{}
	Inherit(heir, r)
	heir.Status.OriginalUID = ""
	return types.UID(r.Identity()), heir.Status
}
