package fileshare

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/sharedisk"
)

// openMount opens the top directory of a disk. It refuses a directory on which nothing is mounted, which belongs to the host.
func openMount(mount string) (*os.File, error) {
	top, err := os.OpenFile(mount, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return nil, err
	}
	var own, parent unix.Stat_t
	err = errors.Join(unix.Fstat(int(top.Fd()), &own), unix.Fstatat(int(top.Fd()), "..", &parent, 0))
	if err == nil && own.Dev == parent.Dev {
		err = fmt.Errorf("no disk is mounted on %s", mount)
	}
	if err != nil {
		_ = top.Close()
		return nil, err
	}
	return top, nil
}

// openChild opens a directory in parent. It follows no link and stays on the file system.
func openChild(parent *os.File, name string) (*os.File, error) {
	path := filepath.Join(parent.Name(), name)
	fd, err := unix.Openat2(int(parent.Fd()), name, &unix.OpenHow{
		Flags: unix.O_RDONLY | unix.O_DIRECTORY | unix.O_CLOEXEC, Resolve: unix.RESOLVE_BENEATH | unix.RESOLVE_NO_SYMLINKS | unix.RESOLVE_NO_XDEV,
	})
	switch {
	case errors.Is(err, unix.ELOOP):
		return nil, fmt.Errorf("%s is a symbolic link: name a real directory on the disk", path)
	case errors.Is(err, unix.EXDEV):
		return nil, fmt.Errorf("%s is not on the group's disk: another file system is mounted there", path)
	case err != nil:
		return nil, &os.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(fd), path), nil
}

// descend opens path, which lies below mount, one component at a time with step.
func descend(mount, path string, step func(parent *os.File, name string) (*os.File, error)) (*os.File, error) {
	dir, err := openMount(mount)
	if err != nil {
		return nil, err
	}
	for name := range strings.SplitSeq(strings.TrimPrefix(path, mount+"/"), "/") {
		child, err := step(dir, name)
		_ = dir.Close()
		if err != nil {
			return nil, err
		}
		dir = child
	}
	return dir, nil
}

// makeDirectory durably creates path with the given mode, and its parents, unless they exist.
func makeDirectory(mount, path string, mode os.FileMode) (created bool, err error) {
	dir, err := descend(mount, path, func(parent *os.File, name string) (*os.File, error) {
		child, err := openChild(parent, name)
		if !errors.Is(err, os.ErrNotExist) {
			return child, err
		}
		if err := unix.Mkdirat(int(parent.Fd()), name, 0o700); errors.Is(err, unix.EEXIST) {
			return openChild(parent, name)
		} else if err != nil {
			return nil, &os.PathError{Op: "mkdir", Path: filepath.Join(parent.Name(), name), Err: err}
		}
		if child, err = openChild(parent, name); err != nil {
			return nil, err
		}
		own := mode & 0o755
		if created = child.Name() == path; created {
			own = mode
		}
		if err := errors.Join(child.Chmod(own), child.Sync(), parent.Sync()); err != nil {
			_ = child.Close()
			return nil, err
		}
		return child, nil
	})
	if err != nil {
		return false, err
	}
	return created, dir.Close()
}

// handleOf returns the kernel's file handle of an entry of dir, or of dir itself if name is empty.
func handleOf(dir *os.File, name string) (string, error) {
	handle, _, err := unix.NameToHandleAt(int(dir.Fd()), name, unix.AT_EMPTY_PATH)
	if err != nil {
		return "", &os.PathError{Op: "name_to_handle_at", Path: filepath.Join(dir.Name(), name), Err: err}
	}
	return hex.EncodeToString(handle.Bytes()), nil
}

// open opens the share's directory. Once the member has a handle, it must still be that directory.
func (m *member) open() (dir *os.File, handle string, err error) {
	if dir, err = descend(m.Mount, m.Spec.Path, openChild); err != nil {
		return nil, "", err
	}
	if handle, err = handleOf(dir, ""); err == nil && m.Handle != "" && handle != m.Handle {
		err = fmt.Errorf("%s was replaced by another directory", m.Spec.Path)
	}
	if err != nil {
		_ = dir.Close()
		return nil, "", err
	}
	return dir, handle, nil
}

func (m *member) unchanged() error {
	dir, _, err := m.open()
	if err != nil {
		return err
	}
	return dir.Close()
}

func (s *share) stateDir(mount string) string {
	return filepath.Join(mount, sharedisk.StateDir, strings.ToLower(string(s.spec.Protocol)))
}

// openStateDir finds the disk that has the server's state, or creates the state directory, and returns the disk's mount path.
func (s *share) openStateDir(holder string) (string, error) {
	mount := cmp.Or(s.inst.Disks[sharedisk.StateKey], holder)
	mounts := append([]string{mount}, sharedisk.Common(nil, s.inst.Disks)...)
	if i := slices.IndexFunc(mounts, func(m string) bool { _, err := os.Lstat(s.stateDir(m)); return err == nil }); i >= 0 {
		mount = mounts[i]
	}
	if _, err := makeDirectory(mount, s.stateDir(mount), 0o700); err != nil {
		return "", fmt.Errorf("creating the server's state directory: %w", err)
	}
	top := filepath.Join(mount, sharedisk.StateDir)
	var stat unix.Stat_t
	if err := unix.Lstat(top, &stat); err != nil {
		return "", &os.PathError{Op: "lstat", Path: top, Err: err}
	}
	if int(stat.Uid) != os.Geteuid() {
		return "", fmt.Errorf("%s holds the server's state but belongs to user %d: check its contents and run chown -R root on it", top, stat.Uid)
	}
	if stat.Mode&0o077 != 0 {
		return mount, os.Chmod(top, 0o700)
	}
	return mount, nil
}
