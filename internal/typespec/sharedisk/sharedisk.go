// Package sharedisk says which disks hold a file share and the state of its server. Validation and the agent use the same answers.
package sharedisk

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// StateDir is the directory at the top of a disk that holds the state of the group's file servers.
	StateDir = ".quorate-shares"
	// RecordsDir is the directory at the top of a disk or a hostPath that records which paths have been in use there.
	RecordsDir = ".quorate-paths"
	// StateKey is the entry of Mounts for the disk on which new server state is created. No resource can have this name.
	StateKey = "/state"
)

// Within reports whether path is dir or lies below it. Both are clean and absolute.
func Within(path, dir string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }

// Disks returns the mount paths of the disks that a resource depends on, by resource name.
func Disks(r *v1alpha1.Resource, group []*v1alpha1.Resource) map[string]string {
	disks := map[string]string{}
	for provider := range snapshot.Providers(r, group) {
		if path := snapshot.MountPath(provider); path != "" {
			disks[provider.Name] = path
		}
	}
	return disks
}

// Holder returns the mount path of the disk that holds path, or "" if none does.
func Holder(path string, disks map[string]string) (mount string) {
	for _, candidate := range disks {
		if Within(path, candidate) && len(candidate) > len(mount) {
			mount = candidate
		}
	}
	return mount
}

// Mounts returns Disks of a share, and under StateKey a disk that the other shares of its server depend on as well: the one
// that holds the oldest share, if possible.
func Mounts(r *v1alpha1.Resource, group []*v1alpha1.Resource) map[string]string {
	shares := slices.DeleteFunc(slices.Clone(group), func(other *v1alpha1.Resource) bool {
		return other.Spec.FileShare == nil || other.Spec.FileShare.Protocol != r.Spec.FileShare.Protocol
	})
	slices.SortFunc(shares, func(a, b *v1alpha1.Resource) int {
		return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), cmp.Compare(a.Name, b.Name))
	})
	disks := Disks(r, group)
	common := Common(nil, disks)
	for _, share := range shares {
		if fewer := Common(common, Disks(share, group)); len(fewer) > 0 {
			common = fewer
		}
	}
	if len(common) == 0 {
		return disks
	}
	state := common[0]
	for _, share := range slices.Backward(shares) {
		if mount := Holder(share.Spec.FileShare.Path, disks); slices.Contains(common, mount) {
			state = mount
		}
	}
	disks[StateKey] = state
	return disks
}

// Common returns the sorted mount paths of those disks that are among mounts. A nil list stands for all.
func Common(mounts []string, disks map[string]string) []string {
	common := []string{}
	for _, mount := range disks {
		if mounts == nil || slices.Contains(mounts, mount) {
			common = append(common, mount)
		}
	}
	slices.Sort(common)
	return slices.Compact(common)
}

// admitsRoot reports whether a client of the share can act as root.
func admitsRoot(share *v1alpha1.FileShare) bool {
	if nfs := share.NFS; nfs != nil {
		anonymousIsRoot := nfs.AnonymousUID != nil && *nfs.AnonymousUID == 0
		if anonymousIsRoot || nfs.Squash == v1alpha1.SquashNone {
			return true
		}
	}
	if share.SMB != nil && len(share.SMB.Administrators) > 0 {
		return true
	}
	return slices.ContainsFunc(share.Clients, func(c v1alpha1.ShareClient) bool { return c.Squash == v1alpha1.SquashNone })
}

// Unshareable says why a share cannot have its path on the disk at mount, or returns "".
func Unshareable(share *v1alpha1.FileShare, mount string) string {
	switch path := share.Path; {
	case path == mount && admitsRoot(share):
		return "the top directory of a disk holds the file server's state, so no client may act as root there: remove squash None, " +
			"anonymousUID 0 and smb.administrators, or share a directory below it"
	case Within(path, mount+"/"+StateDir):
		return mount + "/" + StateDir + " holds the file server's state and cannot be shared: choose another directory"
	case Within(path, mount+"/"+RecordsDir):
		return mount + "/" + RecordsDir + " holds Quorate's records and cannot be shared: choose another directory"
	}
	return ""
}
