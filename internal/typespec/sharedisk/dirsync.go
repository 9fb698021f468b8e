package sharedisk

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
)

// NeedsDirsync reports whether a resource is an XFS disk that an NFS share depends on. Ganesha does not sync directories, and only ext4
// has an attribute for that.
func NeedsDirsync(disk *v1alpha1.Resource, group []*v1alpha1.Resource) bool {
	if typespec.DiskOf(&disk.Spec).FSType != "xfs" {
		return false
	}
	return slices.ContainsFunc(group, func(r *v1alpha1.Resource) bool {
		return r.Spec.FileShare != nil && r.Spec.FileShare.Protocol == v1alpha1.ShareNFS && Disks(r, group)[disk.Name] != ""
	})
}
