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
	// Checkpoint is copied from one owner to the next.
	Checkpoint
	// NodeState holds the state of the agent in a container.
	NodeState
	// HostPath is a directory that a container sees.
	HostPath
	// WildcardPort is a TCP port on all addresses of a host.
	WildcardPort
	// NodePort is a TCP port on a host's own address.
	NodePort
	// VirtualIPPort is a TCP port on the group's virtual IPs.
	VirtualIPPort
	// Unit is a systemd unit. Claim.Path is its name.
	Unit
)

// Sharable reports whether any number of resources may have the same claim with this use.
func (u Use) Sharable() bool { return u == HostPath || u == VirtualIPPort }

// OwnerOnly reports whether the claim holds only while the resource runs on a host.
func (u Use) OwnerOnly() bool { return u == MountPoint || u == Unit }

func (u Use) String() string {
	return [...]string{"device", "mount path", "data directory", "checkpoint", "agent state", "hostPath", "port", "port", "port", "unit"}[u]
}

// Claim is a path, port or unit of the hosts that a resource uses.
type Claim struct {
	Use Use
	// Field is the path of the field in the Resource.
	Field string
	Path  string
	// Disk, if set, is the Resource to whose mount path Path is relative.
	Disk string
	Port int32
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

func (d *Description) claimPort(use Use, field string, port int32) {
	d.Claims = append(d.Claims, Claim{Use: use, Field: field, Port: port})
}
