package validation

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/snapshot"
)

// drbdPath matches the paths that a DRBD configuration can hold without quoting.
var drbdPath = regexp.MustCompile(`^[A-Za-z0-9/_.:+@=,-]+$`)

// replicatedDisks refuses the replicated disks that DRBD cannot run.
func replicatedDisks(s *scope) []Finding {
	return s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		if r.Spec.ReplicatedDisk == nil || s.groups[snapshot.GroupKeyOf(r)] == nil {
			return Finding{}, false
		}
		if f, bad := s.unusableReplicatedDisk(r); bad {
			return f, true
		}
		for _, other := range s.Resources {
			if f, bad := s.replicatedDiskConflict(r, other); bad {
				return f, true
			}
		}
		return Finding{}, false
	})
}

func (s *scope) unusableReplicatedDisk(r *v1alpha1.Resource) (Finding, bool) {
	d, owners := r.Spec.ReplicatedDisk, snapshot.PossibleOwners(s.resources[snapshot.GroupKeyOf(r)])
	switch {
	case len(r.Spec.PossibleOwners) != 2:
		return certain(aboutResource(r, "spec.possibleOwners", v1alpha1.ReasonInvalid,
			fmt.Sprintf("DRBD mirrors between exactly two nodes, but the list has %d: name the two that have the device", len(r.Spec.PossibleOwners)))), true
	case !drbdPath.MatchString(d.Device) || strings.HasPrefix(d.Device, "/dev/drbd"):
		return certain(aboutResource(r, "spec.replicatedDisk.device", v1alpha1.ReasonInvalid,
			"must name the backing device, not a DRBD device, and contain only letters, digits and /_.:+@=,-")), true
	case s.Quorum != nil && s.Quorum.Spec.Witness != nil && s.Quorum.Spec.Witness.Disk != nil &&
		wholeDisk(s.Quorum.Spec.Witness.Disk.Device) == wholeDisk(d.Device):
		return aboutResource(r, "spec.replicatedDisk.device", v1alpha1.ResourceReasonDiskInUse,
			fmt.Sprintf("%s is on the witness of QuorumConfig %s: use a local disk", d.Device, s.Quorum.Name)), true
	case len(owners) == 1:
		return warn(aboutResource(r, "spec.possibleOwners", v1alpha1.ReasonInvalid,
			"nothing is replicated, because other resources of the group limit it to "+owners[0])), true
	}
	return Finding{}, false
}

// replicatedDiskConflict reports what another resource has taken on one of the disk's nodes.
func (s *scope) replicatedDiskConflict(r, other *v1alpha1.Resource) (Finding, bool) {
	d, o := r.Spec.ReplicatedDisk, other.Spec.ReplicatedDisk
	var field string
	switch {
	case r == other:
		return Finding{}, false
	case o != nil && o.Minor == d.Minor:
		field = "minor"
	case slices.ContainsFunc(s.describe(other).Devices, func(p typespec.Claim) bool { return p.Path == d.Device || p.Path == wholeDisk(d.Device) }):
		field = "device"
	default:
		return Finding{}, false
	}
	theirs := other.Spec.PossibleOwners
	if len(theirs) > 0 && !slices.ContainsFunc(r.Spec.PossibleOwners, func(node string) bool { return slices.Contains(theirs, node) }) {
		return Finding{}, false
	}
	place := func(x *v1alpha1.Resource) string { return fmt.Sprint(x.Spec.PossibleOwners, s.describe(x).Devices) }
	if mine, rival := s.claimOf(r, place), s.claimOf(other, place); mine < rival || mine == rival && olderFirst(r, other) < 0 {
		return Finding{}, false
	}
	return aboutResource(r, "spec.replicatedDisk."+field, v1alpha1.ResourceReasonDiskInUse,
		fmt.Sprintf("Resource %s/%s uses this %s on the same node: recreate the resource with another one", other.Namespace, other.Name, field)), true
}
