package kept

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/moby/sys/mountinfo"

	"github.com/quorate/quorate/internal/durable"
)

var (
	// ErrMounted says that a directory has another file system in it, which is never moved, copied or deleted.
	ErrMounted = errors.New("another file system is mounted")
	// ErrInUse says that a process uses the data.
	ErrInUse = errors.New("the data is in use")
)

// RemoveTree is os.RemoveAll, but deletes nothing if a file system is mounted at or below the path.
func RemoveTree(path string) error {
	if err := checkUnmounted(path, true); err != nil {
		return err
	}
	return os.RemoveAll(path)
}

// checkUnmounted refuses mounts below the path, and optionally on the path itself.
func checkUnmounted(path string, itself bool) error {
	if !exists(path) {
		return nil
	}
	path = resolveParent(path)
	mounts, err := mountinfo.GetMounts(mountinfo.PrefixFilter(path))
	for _, mount := range mounts {
		if itself || mount.Mountpoint != path {
			return fmt.Errorf("%w on %s: unmount it, or mount it outside %s", ErrMounted, mount.Mountpoint, path)
		}
	}
	return err
}

// MountOf returns the mount point of a directory. A rename cannot leave it, even within one file system.
func MountOf(dir string) string {
	dir = Resolve(dir)
	mounts, _ := mountinfo.GetMounts(mountinfo.ParentsFilter(dir))
	longest := "/"
	for _, mount := range mounts {
		if contains(mount.Mountpoint, dir) && len(mount.Mountpoint) > len(longest) {
			longest = mount.Mountpoint
		}
	}
	return longest
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// contains reports whether path is dir or below it.
func contains(dir, path string) bool {
	return path == dir || strings.HasPrefix(path, dir+"/")
}

// Resolve follows the links in a path, if it exists.
func Resolve(path string) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	return filepath.Clean(path)
}

func resolveParent(path string) string {
	return filepath.Join(Resolve(filepath.Dir(path)), filepath.Base(path))
}

func ownerOf(info fs.FileInfo) (uid, gid int) {
	stat, _ := info.Sys().(*syscall.Stat_t)
	return int(stat.Uid), int(stat.Gid)
}

// isOwn reports whether only this user can write to a file.
func isOwn(info fs.FileInfo) bool {
	uid, _ := ownerOf(info)
	return uid == os.Geteuid() && info.Mode()&0o022 == 0
}

func makeOwnDir(dir string) error {
	if !exists(dir) {
		if err := durable.MakeDir(dir); err != nil {
			return err
		}
	}
	info, err := os.Lstat(dir)
	if err == nil && (!info.IsDir() || !isOwn(info)) {
		return fmt.Errorf("%s must be a directory that only root can write to", dir)
	}
	return err
}

// rename is durable, and replaces nothing.
func rename(from, to string) error {
	if exists(to) {
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: fs.ErrExist}
	}
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return errors.Join(durable.SyncDir(filepath.Dir(to)), durable.SyncDir(filepath.Dir(from)))
}
