package typespec

// Use is how a resource uses a path or port. It decides which other claims may overlap.
type Use int

// Uses of paths and ports.
const (
	// Device is a device or backing file.
	Device Use = iota
	// MountPoint is where the owner mounts a disk.
	MountPoint
	// DataDirectory holds the resource's own data on every possible owner.
	DataDirectory
	// HostPath is a directory that a container sees, and may share with other containers.
	HostPath
)

// Claim is a path or port of the hosts that a resource uses.
type Claim struct {
	Use Use
	// Field is the path of the field in the Resource.
	Field string
	Path  string
}

func (d *Description) claimPath(use Use, field, path string) {
	switch {
	case path == "":
	case use == Device:
		d.Devices = append(d.Devices, Claim{Field: field, Path: path})
	default:
		d.Claims = append(d.Claims, Claim{Use: use, Field: field, Path: path})
	}
}
