package smb

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

const (
	// exportsDir holds a bind mount of each shared directory in smbd's namespace, and is not on the host. smbd follows symbolic
	// links in a share's path whenever it changes to that directory, so no part of the path may be writable by a client. The mount
	// option nosymfollow would not do, because smbd also resolves the path with readlink.
	exportsDir = "/run/quorate-smb"
	// incompleteFile exists in the run directory while the mount of an export is missing.
	incompleteFile = "incomplete"
	// mountBatch bounds the number of open descriptors.
	mountBatch = 256
	// closeTimeout is how long smbd may take to close the files of removed shares before their mounts are detached.
	closeTimeout = 2 * time.Second
)

// mountPoint is the path of an export in smb.conf. It changes when the directory is replaced.
func mountPoint(export backend.Export) string {
	sum := sha256.Sum256([]byte(export.Path + "\x00" + export.Handle))
	return fmt.Sprintf("%s/%x", exportsDir, sum[:16])
}

// sources returns the directories of the exports by mount point.
func sources(shares []backend.Share) map[string]string {
	paths := map[string]string{}
	for i := range shares {
		for _, export := range shares[i].Exports {
			paths[mountPoint(export)] = export.Path
		}
	}
	return paths
}

// inDirectory calls use with a name of a directory that stays valid whatever happens to path. It follows no symbolic link.
func inDirectory(path string, use func(dir string) error) error {
	fd, err := unix.Openat2(unix.AT_FDCWD, path, &unix.OpenHow{Flags: unix.O_PATH | unix.O_DIRECTORY | unix.O_CLOEXEC, Resolve: unix.RESOLVE_NO_SYMLINKS})
	if err != nil {
		return &os.PathError{Op: "open", Path: path, Err: err}
	}
	defer func() { _ = unix.Close(fd) }()
	return use(fmt.Sprintf("/proc/self/fd/%d", fd))
}

// mountExports adds the mounts that the namespace lacks. A directory that has just been removed or replaced by a link gets none,
// so smbd refuses its clients.
func (ns namespace) mountExports(srv *backend.Server) error {
	missing := sources(srv.Shares)
	err := proc.InNamespace(ns.File, func() error {
		maps.DeleteFunc(missing, func(point, _ string) bool {
			var stat unix.Statx_t
			return unix.Statx(unix.AT_FDCWD, point, unix.AT_STATX_DONT_SYNC, 0, &stat) == nil && stat.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0
		})
		return nil
	})
	if err != nil {
		return err
	}
	for points := range slices.Chunk(slices.Collect(maps.Keys(missing)), mountBatch) {
		if err := ns.mount(points, missing); err != nil {
			return fmt.Errorf("mounting a shared directory for smbd: %w", err)
		}
	}
	marker := filepath.Join(srv.RunDir, incompleteFile)
	if len(missing) > 0 {
		return writeVolatile(marker, "")
	}
	return os.RemoveAll(marker)
}

// mount mounts the directories that missing has for points, and deletes them from it.
func (ns namespace) mount(points []string, missing map[string]string) error {
	trees := map[string]int{}
	defer func() {
		for _, fd := range trees {
			_ = unix.Close(fd)
		}
	}()
	for _, point := range points {
		err := inDirectory(missing[point], func(dir string) error {
			fd, err := unix.OpenTree(unix.AT_FDCWD, dir, unix.OPEN_TREE_CLONE|unix.OPEN_TREE_CLOEXEC)
			if err == nil {
				trees[point] = fd
			}
			return err
		})
		if err != nil && !errors.Is(err, unix.ENOENT) && !errors.Is(err, unix.ENOTDIR) && !errors.Is(err, unix.ELOOP) {
			return err
		}
	}
	return proc.InNamespace(ns.File, func() error {
		for point, fd := range trees {
			if err := os.MkdirAll(point, 0); err != nil {
				return err
			}
			switch err := unix.MoveMount(fd, "", unix.AT_FDCWD, point, unix.MOVE_MOUNT_F_EMPTY_PATH); {
			case err == nil:
				delete(missing, point)
			case errors.Is(err, unix.ENOENT): // the directory has been removed
				_ = unix.Rmdir(point)
			default:
				return &os.PathError{Op: "move_mount", Path: missing[point], Err: err}
			}
		}
		return nil
	})
}

// unmountOthers removes the mounts of directories that are no longer shared, so that smbd does not keep their disk in use.
func (ns namespace) unmountOthers(ctx context.Context, shares []backend.Share) error {
	ctx, cancel := context.WithTimeout(ctx, closeTimeout)
	defer cancel()
	wanted := sources(shares)
	return proc.InNamespace(ns.File, func() error {
		entries, err := os.ReadDir(exportsDir)
		if err != nil {
			return err
		}
		for _, entry := range entries {
			point := filepath.Join(exportsDir, entry.Name())
			if wanted[point] != "" {
				continue
			}
			busy := await(ctx, func() error {
				if err := unix.Unmount(point, 0); errors.Is(err, unix.EBUSY) {
					return err
				}
				return nil
			})
			if busy != nil {
				_ = unix.Unmount(point, unix.MNT_DETACH) // if that fails, so does Rmdir
			}
			if err := unix.Rmdir(point); err != nil {
				return fmt.Errorf("unmounting a directory that is no longer shared: %w", err)
			}
		}
		return nil
	})
}

// checkMounts asks for an Apply if the last one has left a directory out. The directory may be back, with no change to show for it.
func checkMounts(srv *backend.Server) error {
	if _, err := os.Stat(filepath.Join(srv.RunDir, incompleteFile)); err == nil {
		return fmt.Errorf("a shared directory is missing or has been replaced: %w", backend.ErrOutdated)
	}
	return nil
}
