package diskfault

import (
	"fmt"
	"path/filepath"
	"sync"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/filesystem"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// PrepareMountPoint fails if the disk must not be mounted on the path.
func PrepareMountPoint(inst *resourcetype.Instance, path string) error {
	if inst.MayCover(path) {
		return filesystem.MakeCoverable(path)
	}
	return filesystem.Vacant(path)
}

// hideNothing has, by path, the id of a mount that was found to hide no files. Looking beneath a mount is too
// expensive to repeat for every disk, and no file appears there by accident.
var hideNothing sync.Map

// occupied reports the host's own files in the mount point, whether or not the disk is mounted over them.
func (d Disk) occupied() []resourcetype.Problem {
	if d.MountPath == "" {
		return nil
	}
	mount, mounted, err := filesystem.FindMount(d.MountPath)
	if err != nil {
		return nil
	}
	if mounted {
		return d.HiddenBy(mount)
	}
	hideNothing.Delete(d.MountPath)
	names, _ := filesystem.FilesIn(d.MountPath) // a start reports the error
	if names == "" {
		return nil
	}
	if _, mounted, err := filesystem.FindMount(d.MountPath); mounted || err != nil {
		return nil // the disk was mounted meanwhile, and the files may be its own
	}
	return []resourcetype.Problem{{
		Reason: v1alpha1.ProblemMountPointOccupied, Object: d.Name,
		Message: fmt.Sprintf("mountPath %s is not empty: it contains %s, which the mount would hide; move it away",
			d.MountPath, names),
	}}
}

// HiddenBy reports the files beneath the mount on the mount point.
func (d Disk) HiddenBy(mount filesystem.Mounted) []resourcetype.Problem {
	if id, _ := hideNothing.Load(d.MountPath); id == mount.ID {
		return nil
	}
	names, _ := filesystem.FilesBeneath(d.MountPath) // it fails only where the kernel forbids looking
	if names == "" {
		hideNothing.Store(d.MountPath, mount.ID)
		return nil
	}
	return []resourcetype.Problem{{
		Reason: typespec.ProblemMountPointNotEmpty, Object: d.Name,
		Message: fmt.Sprintf("the mount on %s hides files of this host: %s. They are unchanged; "+
			"mount --bind --make-private %s /mnt shows them in /mnt/%s",
			d.MountPath, names, filepath.Dir(d.MountPath), filepath.Base(d.MountPath)),
	}}
}
