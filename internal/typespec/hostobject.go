package typespec

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"path"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
)

// HostObject identifies the unit, address, mount or scripted service that the spec names on a host. Agents store the
// result, so it must not change between releases.
func (d *Description) HostObject() string {
	var parameters []string
	for _, p := range d.Parameters {
		parameters = append(parameters, p.Name+"="+p.Value)
	}
	slices.Sort(parameters)
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %q %q %q", d.Type.Name, d.Summary, d.qualifier, parameters))
	return hex.EncodeToString(sum[:12])
}

// MountDirectory is the entry of Directories or HostDirectories for a container's mount.
func MountDirectory(m v1alpha1.ContainerMount) string {
	return path.Join(m.Disk, m.HostPath, m.SubPath)
}

func (d *Description) addSubPath(m v1alpha1.ContainerMount) {
	switch {
	case m.SubPath == "":
	case m.HostPath == "":
		d.Directories = append(d.Directories, MountDirectory(m))
	default:
		d.HostDirectories = append(d.HostDirectories, MountDirectory(m))
	}
}
