package fileshare

import (
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/resourcetype/internal/datadir"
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

// onDisk calls use with the top directory of a disk.
func onDisk(mount string, use func(datadir.Root) error) error {
	top, err := openMount(mount)
	if err != nil {
		return err
	}
	defer func() { _ = top.Close() }()
	return use(datadir.Root{Dir: top})
}

// openExisting opens a directory on a disk. If the directory is lost, the error says what to do.
func openExisting(mount, path string) (dir *os.File, err error) {
	err = onDisk(mount, func(disk datadir.Root) error {
		if _, err := disk.Exists(path); err != nil {
			return err
		}
		dir, err = disk.Open(path)
		return err
	})
	return dir, err
}

// relativePath is the share's path below the top of its disk.
func (m *member) relativePath() string { return strings.TrimPrefix(m.Spec.Path, m.Mount) }

// useDirectory creates the share's directory if it has never been in use. unrecorded says that an older agent may have used it,
// and used that the share is known to have.
func (m *member) useDirectory(unrecorded, used bool) (created bool, err error) {
	err = onDisk(m.Mount, func(disk datadir.Root) error {
		if used {
			if err := disk.Require(m.relativePath()); err != nil {
				return err
			}
		}
		exists, err := disk.Exists(m.relativePath())
		if err != nil {
			return err
		}
		if unrecorded && !exists {
			return fmt.Errorf("%s is missing, and may have been shared before the upgrade: restore it, or create it to start empty", m.Spec.Path)
		}
		var dir *os.File
		dir, created, err = disk.Use(m.relativePath(), 0o777|os.ModeSticky)
		if err != nil {
			return err
		}
		return dir.Close()
	})
	return created, err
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
	if dir, err = openExisting(m.Mount, m.relativePath()); err != nil {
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
