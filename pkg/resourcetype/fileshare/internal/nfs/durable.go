package nfs

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/typespec/nfsconf"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

// Ganesha acknowledges CREATE, RENAME and REMOVE, and records its clients, without an fsync. Directories with the attribute D
// (chattr(1)), which new subdirectories inherit, make the kernel write such changes before the call returns.
const dirsyncFlag = 0x10000 // FS_DIRSYNC_FL

func recoveryRoot(stateDir string) string { return filepath.Join(stateDir, "recovery") }

// makeSubdirectory creates a directory in an existing one. It never creates parents, which could land on the host's own disk.
func makeSubdirectory(path string) error {
	if err := os.Mkdir(path, 0o700); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}

// prepareRecovery makes the list of clients durable, and repairs it after a grace period that did not end. Ganesha would then forget
// the clients in v4old at this start, and count those in both directories twice, so that the grace period could not end early.
func prepareRecovery(stateDir string) error {
	root := recoveryRoot(stateDir)
	current, old := filepath.Join(root, "v4recov"), filepath.Join(root, "v4old")
	for _, dir := range []string{root, current, old} {
		if err := makeSubdirectory(dir); err != nil {
			return err
		}
		opened, err := openDirectory(dir, 0)
		if err != nil {
			return err
		}
		_ = setDirsync(opened) // Maintain reports a file system without the attribute
		_ = opened.Close()
	}
	return merge(old, current)
}

// merge moves the contents of one tree of directories into another.
func merge(from, to string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, e := range entries {
		source, target := filepath.Join(from, e.Name()), filepath.Join(to, e.Name())
		if err = os.Rename(source, target); errors.Is(err, fs.ErrExist) {
			if err = merge(source, target); err == nil {
				err = os.Remove(source)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func openDirectory(name string, resolve uint64) (*os.File, error) {
	fd, err := unix.Openat2(unix.AT_FDCWD, name, &unix.OpenHow{Flags: unix.O_RDONLY | unix.O_DIRECTORY | unix.O_NOFOLLOW | unix.O_CLOEXEC, Resolve: resolve})
	if err != nil {
		return nil, &os.PathError{Op: "open", Path: name, Err: err}
	}
	return os.NewFile(uintptr(fd), name), nil
}

func syncDirectory(path string) error {
	dir, err := openDirectory(path, unix.RESOLVE_NO_SYMLINKS)
	if err != nil {
		return err
	}
	return errors.Join(setDirsync(dir), dir.Close())
}

func setDirsync(dir *os.File) error {
	flags, err := unix.IoctlGetUint32(int(dir.Fd()), unix.FS_IOC_GETFLAGS)
	if err != nil || flags&dirsyncFlag != 0 {
		return err
	}
	return unix.IoctlSetPointerInt(int(dir.Fd()), unix.FS_IOC_SETFLAGS, int(flags|dirsyncFlag))
}

// syncTree gives the attribute to the directories that a share had before it was first shared.
func syncTree(ctx context.Context, stateDir string, root backend.Export) error {
	done := filepath.Join(stateDir, "dirsync-"+exportKey(root))
	if _, err := os.Stat(done); err == nil {
		return nil
	}
	dir, err := openDirectory(root.Path, unix.RESOLVE_NO_SYMLINKS)
	if err != nil {
		return err
	}
	defer func() { _ = dir.Close() }()
	if mountedDirsync(dir) {
		return nil
	}
	if err := (visitor{directory: setDirsync}).walk(ctx, dir, maxDepth); err != nil {
		return fmt.Errorf("a power cut may lose new files and locks: move the group once, to add dirsync to the disk's mount (chattr +D failed: %w)", err)
	}
	return durable.Replace(done, nil, 0o600)
}

// mountedDirsync reports whether the mount options make all directories of dir's file system synchronous.
func mountedDirsync(dir *os.File) bool {
	var stat unix.Stat_t
	if unix.Fstat(int(dir.Fd()), &stat) != nil {
		return false
	}
	mounts, _ := mountinfo.GetMounts(nil)
	return slices.ContainsFunc(mounts, func(m *mountinfo.Info) bool {
		return unix.Mkdev(uint32(m.Major), uint32(m.Minor)) == stat.Dev && nfsconf.SyncsDirectories(strings.Split(m.VFSOptions, ","))
	})
}
