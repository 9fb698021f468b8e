package filesystem

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/observation"
	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/internal/tick"
)

// shutdownCommand is FS_IOC_SHUTDOWN of ext4 and XFS: _IOR('X', 125, __u32). From then on nothing reaches the disk.
const shutdownCommand = 0x8004587d

// shutdownNoFlush drops the journal too.
const shutdownNoFlush = 2

// Mounted is what is mounted at a path.
type Mounted struct{ *mountinfo.Info }

// Is reports whether it is the device with this number.
func (m Mounted) Is(major, minor uint32) bool {
	return m.Info != nil && m.Major == int(major) && m.Minor == int(minor)
}

// Ill returns why the file system no longer takes writes, by its own word; empty when it does.
func (m Mounted) Ill(wantReadOnly bool) string {
	options := strings.Split(m.VFSOptions+","+m.Options, ",")
	switch {
	case slices.Contains(options, "shutdown"):
		return "it is shut down"
	case slices.Contains(options, "emergency_ro"):
		return "it has become read-only after an error"
	case !wantReadOnly && slices.Contains(options, "ro"):
		return "it is read-only"
	}
	return ""
}

// FindMount returns the topmost mount at the path, if there is one.
func FindMount(path string) (Mounted, bool, error) {
	all, err := FindMounts(path)
	if err != nil || len(all) == 0 {
		return Mounted{}, false, err
	}
	return all[len(all)-1], true, nil
}

// FindMounts returns the mounts at the path, the topmost last. It does not touch the path, which may hang.
func FindMounts(path string) ([]Mounted, error) {
	infos, err := outside.Observe("find mounts", path, func() ([]*mountinfo.Info, error) {
		return mountinfo.GetMounts(func(i *mountinfo.Info) (skip, stop bool) { return i.Mountpoint != path, false })
	})
	if err != nil {
		return nil, observation.Unknown(fmt.Errorf("reading the mounts: %w", err))
	}
	all := make([]Mounted, 0, len(infos))
	for _, i := range infos {
		all = append(all, Mounted{i})
	}
	return all, nil
}

// ErrOccupied says that another mount, or files, are in the way of a mount.
var ErrOccupied = errors.New("the mount point is occupied")

func refuseMount(path string) error {
	m, found, err := FindMount(path)
	if err != nil {
		return err
	}
	if found {
		return fmt.Errorf("%w: %s is already mounted on %s: unmount it, or choose another mountPath", ErrOccupied, m.Source, path)
	}
	return nil
}

// Vacant says that nothing is mounted at the path, and that nothing lies there that a mount would hide.
func Vacant(path string) error {
	if err := refuseMount(path); err != nil {
		return err
	}
	names, err := FilesIn(path)
	switch {
	case errors.Is(err, unix.ENOTDIR):
		return fmt.Errorf("mountPath %s is not a directory: move it away, or choose another mountPath", path)
	case err != nil:
		return fmt.Errorf("inspecting the mount point: %w", err)
	}
	if names != "" {
		return fmt.Errorf("%w: mountPath %s is not empty: it contains %s, which the mount would hide, and which may have been written while the disk was "+
			"not mounted; move it away, or choose another mountPath", ErrOccupied, path, names)
	}
	return nil
}

func readDir(path string) ([]os.DirEntry, error) {
	dir, err := openDir(path, false)
	if err != nil {
		return nil, err
	}
	defer func() { _ = dir.Close() }()
	return os.ReadDir(fdPath(int(dir.Fd())))
}

// maxNames is how many entries of a directory a message names.
const maxNames = 3

func namesOf(entries []os.DirEntry) string {
	var names []string
	for _, e := range entries[:min(len(entries), maxNames)] {
		names = append(names, e.Name())
	}
	if more := len(entries) - len(names); more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names, ", "), more)
	}
	return strings.Join(names, ", ")
}

// mountPoint makes the mount point, and refuses one behind a symbolic link: the kernel would mount elsewhere than where the mount is
// looked for when the disk has to be taken away.
func mountPoint(path string) (*os.File, error) {
	dir, err := openDir(path, true)
	if err != nil {
		return nil, fmt.Errorf("creating the mount point: %w", err)
	}
	return dir, nil
}

// flagsOf are the mount options that are flags; the others go to the file system as they are.
var flagsOf = map[string]struct {
	set, clear uintptr
}{
	"defaults": {}, "rw": {clear: unix.MS_RDONLY}, "ro": {set: unix.MS_RDONLY},
	"noatime": {set: unix.MS_NOATIME}, "nodiratime": {set: unix.MS_NODIRATIME}, "relatime": {set: unix.MS_RELATIME},
	"strictatime": {set: unix.MS_STRICTATIME}, "lazytime": {set: unix.MS_LAZYTIME},
	"nosuid": {set: unix.MS_NOSUID}, "nodev": {set: unix.MS_NODEV}, "noexec": {set: unix.MS_NOEXEC},
	"suid": {clear: unix.MS_NOSUID}, "dev": {clear: unix.MS_NODEV}, "exec": {clear: unix.MS_NOEXEC},
	"sync": {set: unix.MS_SYNCHRONOUS}, "async": {clear: unix.MS_SYNCHRONOUS}, "dirsync": {set: unix.MS_DIRSYNC},
	// These are instructions to mount(8) or systemd, and the kernel would refuse them.
	"_netdev": {}, "nofail": {}, "auto": {}, "noauto": {}, "nouser": {},
}

// Mount mounts a device, which an operator calls name; options come after those that the type needs, and win over them.
func (t *Type) Mount(device, name, path string, options []string) error {
	if shutdowns.add(path, 0) > 0 {
		return fmt.Errorf("%w: an earlier shutdown of the file system on %s has not ended", ErrOccupied, path)
	}
	dir, err := mountPoint(path)
	if err != nil {
		return err
	}
	defer func() { _ = dir.Close() }()
	flags, data := mountOptions(t.options, options)
	mount := func() error { return unix.Mount(device, fdPath(int(dir.Fd())), t.name, flags, data) }
	if err := outside.Change("mount", path, mount); err != nil {
		return t.withAdvice(device, name, fmt.Errorf("mounting %s on %s with options %v: %w", device, path, options, err))
	}
	return nil
}

// withAdvice adds what an operator can do to the error of a mount.
func (t *Type) withAdvice(device, name string, err error) error {
	const causes = "%w: the file system is damaged, or its disk is not responding; check the kernel log first"
	damaged := errors.Is(err, unix.EUCLEAN) || errors.Is(err, unix.EIO)
	switch {
	case damaged && t.name == "xfs":
		return &damageError{"xfs_repair " + name, fmt.Errorf(causes+"; xfs_repair -n changes nothing", err)}
	case damaged:
		return &damageError{"e2fsck -f " + name, fmt.Errorf(causes+"; fsck: Force repairs what is safe to repair", err)}
	case t.name == "xfs" && errors.Is(err, unix.EINVAL):
		return fmt.Errorf("%w%s", err, twinAdvice(device))
	}
	return err
}

// twinAdvice tells of a mounted file system with the same UUID, which keeps an XFS from being mounted: the two may be one disk on
// two ways, so it is for an operator to say that they are not.
func twinAdvice(device string) string {
	mine := uuidOf(device)
	mounts, err := mountinfo.GetMounts(mountinfo.FSTypeFilter("xfs"))
	if err != nil || mine == "" {
		return ""
	}
	for _, m := range mounts {
		if m.Source != device && uuidOf(m.Source) == mine {
			return fmt.Sprintf(": %s on %s has the same UUID; if that is a copy or a snapshot, unmount it, give one of the two another UUID "+
				"(xfs_admin -U generate), or mount this one with the option nouuid", m.Source, m.Mountpoint)
		}
	}
	return ""
}

func uuidOf(device string) string {
	file, err := os.Open(device)
	if err != nil {
		return ""
	}
	defer func() { _ = file.Close() }()
	found, err := Look(file)
	if err != nil {
		return ""
	}
	return found.UUID
}

// mountOptions splits options into flags and the file system's own. Of options of one name the last one wins, so what the spec says
// comes after what is built in.
func mountOptions(builtIn, spec []string) (flags uintptr, data string) {
	var own []string
	for _, option := range append(slices.Clone(builtIn), spec...) {
		if f, found := flagsOf[option]; found {
			flags = flags&^f.clear | f.set
			continue
		}
		if strings.HasPrefix(option, "x-") || strings.HasPrefix(option, "comment=") {
			continue // notes for programs that read fstab
		}
		own = append(own, option)
	}
	return flags, strings.Join(own, ",")
}

// Unmount detaches the mount if nobody uses it. Users that are about to end are waited for a moment. What is in the cache is written first:
// where another mount namespace has kept a copy of the mount, it is not the last one, and would write nothing by itself.
func Unmount(ctx context.Context, path string) error {
	return outside.Change("unmount", path, func() error { return unmount(ctx, path) })
}

func unmount(ctx context.Context, path string) error {
	const patience = time.Second
	if err := flush(path); err != nil {
		return err
	}
	for begin := time.Now(); ; {
		err := unix.Unmount(path, unix.UMOUNT_NOFOLLOW)
		if err == nil || errors.Is(err, unix.EINVAL) || errors.Is(err, unix.ENOENT) {
			return nil // EINVAL: it is no mount point any more
		}
		if !errors.Is(err, unix.EBUSY) {
			return fmt.Errorf("unmounting %s: %w", path, err)
		}
		if time.Since(begin) > patience || ctx.Err() != nil {
			return fmt.Errorf("unmounting %s: it is in use: %w", path, err)
		}
		_ = tick.Sleep(ctx, 5*time.Millisecond) // the next attempt reports the cancellation
	}
}

// flush writes what is cached of the file system that is mounted at the path; of none, nothing.
func flush(path string) error {
	if _, found, err := FindMount(path); err != nil || !found {
		return err
	}
	dir, err := openDir(path, false)
	if err != nil {
		return nil // one that is shut down has nothing left to be written, and may be unmounted
	}
	defer func() { _ = dir.Close() }()
	if err := unix.Syncfs(int(dir.Fd())); err != nil && !errors.Is(err, unix.EIO) && !errors.Is(err, unix.EROFS) {
		return fmt.Errorf("flushing the cached writes of %s: %w", path, err)
	}
	return nil
}

// ShutDown makes the file system refuse everything, and drop what has not reached the disk.
func ShutDown(path string) error {
	dir, err := openDir(path, false)
	if err != nil {
		return fmt.Errorf("opening %s to shut it down: %w", path, err)
	}
	defer func() { _ = dir.Close() }()
	return shutDownOpen(int(dir.Fd()), path)
}

// shutDownFile is ShutDown by any file or directory of the file system on the device.
func shutDownFile(path string, device uint64) error {
	file, err := openOn(path, device)
	if err != nil {
		return fmt.Errorf("opening %s to shut it down: %w", path, err)
	}
	defer func() { _ = file.Close() }()
	return shutDownOpen(int(file.Fd()), path)
}

func shutDownOpen(fd int, path string) error {
	if err := unix.IoctlSetPointerInt(fd, shutdownCommand, shutdownNoFlush); err != nil && !errors.Is(err, unix.EIO) {
		return fmt.Errorf("shutting down the file system on %s: %w", path, err)
	}
	return nil
}
