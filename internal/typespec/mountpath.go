package typespec

import "github.com/quorate/quorate/api/v1alpha1"

// MountPathField returns the mountPath of a disk for editing, or nil for any other type.
func MountPathField(spec *v1alpha1.ResourceSpec) *string {
	switch {
	case spec.PhysicalDisk != nil:
		return &spec.PhysicalDisk.MountPath
	case spec.LoopbackDisk != nil:
		return &spec.LoopbackDisk.MountPath
	case spec.ReplicatedDisk != nil:
		return &spec.ReplicatedDisk.MountPath
	}
	return nil
}
