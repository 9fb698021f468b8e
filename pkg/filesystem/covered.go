package filesystem

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// FilesIn names the files that a mount on the path would hide. It returns "" if there are none.
func FilesIn(path string) (string, error) {
	entries, err := readDir(path)
	if errors.Is(err, os.ErrNotExist) {
		return "", nil
	}
	return namesOfForeign(entries), err
}

// FilesBeneath names the files that the mount on the path hides. It returns "" if there are none.
func FilesBeneath(path string) (string, error) {
	parent, err := openDir(filepath.Dir(path), false)
	if err != nil {
		return "", err
	}
	defer func() { _ = parent.Close() }()
	// Without AT_RECURSIVE, this private copy of the parent's mount has nothing mounted on it.
	tree, err := unix.OpenTree(int(parent.Fd()), "", unix.AT_EMPTY_PATH|unix.OPEN_TREE_CLONE|unix.OPEN_TREE_CLOEXEC)
	if err != nil {
		return "", &os.PathError{Op: "open_tree", Path: parent.Name(), Err: err}
	}
	defer func() { _ = unix.Close(tree) }()
	dir, err := openChildDir(fdPath(tree) + "/" + filepath.Base(path))
	if err != nil {
		return "", err
	}
	defer func() { _ = dir.Close() }()
	entries, err := os.ReadDir(fdPath(int(dir.Fd())))
	return namesOfForeign(entries), err
}

// namesOfForeign leaves out the file that the health check of an older agent may have written beneath the mount.
func namesOfForeign(entries []os.DirEntry) string {
	return namesOf(slices.DeleteFunc(entries, func(e os.DirEntry) bool { return e.Name() == aliveFile }))
}

// MakeCoverable prepares the path for a mount that may hide files. It still refuses another mount, whose users would
// go on writing, but to the wrong disk. A regular file at the path is moved into a new directory of the same name.
func MakeCoverable(path string) error {
	if err := refuseMount(path); err != nil {
		return err
	}
	parent, err := mountPoint(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer func() { _ = parent.Close() }()
	pinned := fdPath(int(parent.Fd())) + "/" + filepath.Base(path)
	if info, err := os.Lstat(pinned); err == nil && info.Mode().IsRegular() {
		if err := wrapInDirectory(pinned); err != nil {
			return fmt.Errorf("mountPath %s is a file that cannot be moved: move it away: %w", path, err)
		}
	}
	return nil
}

func wrapInDirectory(file string) error {
	temporary, err := os.MkdirTemp(filepath.Dir(file), filepath.Base(file)+".")
	if err != nil {
		return err
	}
	dir, err := openChildDir(temporary)
	if err != nil {
		return err
	}
	defer func() { _ = dir.Close() }()
	if err := unix.Renameat(unix.AT_FDCWD, file, int(dir.Fd()), filepath.Base(file)); err != nil {
		return errors.Join(err, os.Remove(temporary))
	}
	return os.Rename(temporary, file)
}

// openChildDir opens a directory whose parent is an fdPath, which openDir would refuse as a symbolic link.
func openChildDir(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW, 0)
}
