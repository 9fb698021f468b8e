package validation

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/snapshot"
)

// devicesTwice keeps a container's device apart from the disks of other groups, whose fencing knows nothing of the container. The
// disk keeps the device unless the container has the stronger claim.
func devicesTwice(s *scope) []Finding {
	var found []Finding
	for _, r := range s.Resources {
		if r.Spec.Container == nil {
			continue
		}
		for _, device := range s.describe(r).Devices {
			found = append(found, s.deviceConflicts(r, device)...)
		}
	}
	return found
}

func (s *scope) deviceConflicts(r *v1alpha1.Resource, device typespec.Claim) []Finding {
	has := func(c *v1alpha1.Resource) string {
		return strconv.FormatBool(slices.ContainsFunc(s.describe(c).Devices, func(p typespec.Claim) bool { return p.Path == device.Path })) + c.Spec.GroupName
	}
	var found []Finding
	for _, other := range s.Resources {
		disk := snapshot.Disk(other)
		if disk == "" || snapshot.GroupKeyOf(other) == snapshot.GroupKeyOf(r) || wholeDisk(disk) != wholeDisk(device.Path) {
			continue
		}
		if s.claimOf(other, snapshot.Disk) <= s.claimOf(r, has) {
			return []Finding{aboutResource(r, device.Field, v1alpha1.ResourceReasonDiskInUse,
				fmt.Sprintf("%s is the disk of Resource %s/%s of group %s", device.Path, other.Namespace, other.Name, other.Spec.GroupName))}
		}
		found = append(found, aboutResource(other, s.diskField(other), v1alpha1.ResourceReasonDiskInUse,
			fmt.Sprintf("%s is a device of Resource %s/%s of group %s", disk, r.Namespace, r.Name, r.Spec.GroupName)))
	}
	return found
}
