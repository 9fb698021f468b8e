package resourcetype

import "slices"

// DirsyncKey is in the Disks of a disk that must be mounted with dirsync. No resource can have this name.
const DirsyncKey = "/dirsync"

// MountOptions returns the options of a disk's spec, and those that its users need.
func (i *Instance) MountOptions(spec []string) []string {
	if i.Disks[DirsyncKey] == "" {
		return spec
	}
	return slices.Concat(spec, []string{"dirsync"})
}
