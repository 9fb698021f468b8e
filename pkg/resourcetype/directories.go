package resourcetype

import "slices"

// HasUsed reports whether the resource is known to have been online with the directory.
func (i *Instance) HasUsed(directory string) bool {
	return slices.Contains(i.UsedDirectories, directory)
}

// MayCover reports whether a disk may be mounted over files at the path. Before its first mount there on any node,
// they may be the application's only data. Later the disk has that data, and a refusal would only block a failover.
func (i *Instance) MayCover(mountPath string) bool {
	noHistory := len(i.UsedDirectories) == 0
	return i.HasUsed(mountPath) || i.Provisioned && noHistory
}
