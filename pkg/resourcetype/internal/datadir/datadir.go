// Package datadir opens the directories that hold users' data. It follows no symbolic link, and creates a directory only if it
// has never been in use: an empty replacement would hide a loss, and a mirroring client would delete its own copy.
//
// The record of ROOT/a/b is the empty directory ROOT/.quorate-paths/a/b. It moves with the disk, and it also records the parent a.
package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// Root is the top of a disk or a hostPath. Its methods take relative paths; "" is the root itself.
type Root struct {
	// Dir is the open directory. The caller closes it.
	Dir *os.File
	// CrossMounts lets paths lead onto other file systems.
	CrossMounts bool
}

// Open opens an existing directory.
func (r Root) Open(path string) (*os.File, error) { return r.descend(path, r.openChild) }

// Use opens a directory and records it. It creates one that has never been in use with the given mode, and returns a *LostError
// for any other that is missing.
func (r Root) Use(path string, mode os.FileMode) (dir *os.File, created bool, err error) {
	dir, err = r.Open(path)
	if err == nil {
		_ = r.Record(path) // a full disk must not prevent a failover; callers retry while the resource runs
		return dir, false, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return nil, false, err
	}
	if _, err := r.Exists(path); err != nil {
		return nil, false, err
	}
	// The directory is durable before its record, so a power cut cannot leave the record of a directory that never existed.
	dir, created, err = r.create(path, mode)
	if err != nil {
		return nil, false, err
	}
	if err := r.Record(path); err != nil {
		return nil, false, errors.Join(err, dir.Close())
	}
	return dir, created, nil
}

// descend opens path one component at a time with step.
func (r Root) descend(path string, step func(parent *os.File, name string) (*os.File, error)) (*os.File, error) {
	dir, err := r.openChild(r.Dir, ".")
	if err != nil {
		return nil, err
	}
	for _, name := range components(path) {
		child, err := step(dir, name)
		_ = dir.Close()
		if err != nil {
			return nil, err
		}
		dir = child
	}
	return dir, nil
}

func components(path string) []string {
	return strings.FieldsFunc(path, func(c rune) bool { return c == '/' })
}

func (r Root) openChild(parent *os.File, name string) (*os.File, error) {
	return r.openAt(parent, name, unix.O_RDONLY|unix.O_DIRECTORY)
}

func (r Root) openAt(parent *os.File, name string, flags uint64) (*os.File, error) {
	how := unix.OpenHow{Flags: flags | unix.O_CLOEXEC, Resolve: unix.RESOLVE_BENEATH | unix.RESOLVE_NO_SYMLINKS}
	if !r.CrossMounts {
		how.Resolve |= unix.RESOLVE_NO_XDEV
	}
	path := filepath.Join(parent.Name(), name)
	fd, err := unix.Openat2(int(parent.Fd()), name, &how)
	switch {
	case err == nil:
		return os.NewFile(uintptr(fd), path), nil
	case errors.Is(err, unix.ELOOP):
		return nil, fmt.Errorf("%s is a symbolic link, which Quorate does not follow: replace it with what it points to", path)
	case name == "..":
		return nil, fmt.Errorf("%s/.. could lead outside the allowed paths, like a symbolic link: use a plain path", parent.Name())
	case errors.Is(err, unix.EXDEV):
		return nil, fmt.Errorf("%s is not on the group's disk: another file system is mounted there", path)
	case errors.Is(err, unix.ENOTDIR):
		return nil, fmt.Errorf("%s is not a directory", path)
	}
	return nil, &fs.PathError{Op: "open", Path: path, Err: err}
}

// create durably creates path and its parents, unless they exist. Only the owner can write to a new parent.
func (r Root) create(path string, mode os.FileMode) (dir *os.File, created bool, err error) {
	dir, err = r.descend(path, func(parent *os.File, name string) (*os.File, error) {
		child, err := r.openChild(parent, name)
		if !errors.Is(err, fs.ErrNotExist) {
			return child, err
		}
		if err := unix.Mkdirat(int(parent.Fd()), name, 0o700); errors.Is(err, unix.EEXIST) {
			return r.openChild(parent, name)
		} else if err != nil {
			return nil, &fs.PathError{Op: "mkdir", Path: filepath.Join(parent.Name(), name), Err: err}
		}
		if child, err = r.openChild(parent, name); err != nil {
			return nil, err
		}
		own := mode & 0o755
		created = child.Name() == r.absolute(path)
		if created {
			own = mode
		}
		if err := errors.Join(child.Chmod(own), child.Sync(), parent.Sync()); err != nil {
			return nil, errors.Join(err, child.Close())
		}
		return child, nil
	})
	return dir, created, err
}

func (r Root) absolute(path string) string { return filepath.Join(r.Dir.Name(), path) }

// Name returns a path that leads to an open file for as long as it is open, whatever is renamed meanwhile.
func Name(file *os.File) string { return fmt.Sprintf("/proc/self/fd/%d", file.Fd()) }
