// Package smallfs gives tests a small file system that they may fill. It needs root.
package smallfs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testsupport/need"
)

const inodes = 64

// FS is a tmpfs that lasts until the end of the test.
type FS struct {
	// Dir is its mount point.
	Dir  string
	t    *testing.T
	size int
}

// Mount mounts a tmpfs of size bytes.
func Mount(t *testing.T, size int) *FS {
	t.Helper()
	need.Test(t, need.Namespaces)
	f := &FS{Dir: t.TempDir(), t: t, size: size}
	f.must(unix.Mount("tmpfs", f.Dir, "tmpfs", 0, fmt.Sprintf("size=%d,nr_inodes=%d", size, inodes)))
	t.Cleanup(func() { f.must(unix.Unmount(f.Dir, unix.MNT_DETACH)) })
	return f
}

// FillBlocks takes all free space.
func (f *FS) FillBlocks() {
	if err := os.WriteFile(filepath.Join(f.Dir, "fill"), make([]byte, f.size+1), 0o600); !errors.Is(err, unix.ENOSPC) {
		f.t.Fatalf("the file system is not full: %v", err)
	}
}

// FillInodes takes all free inodes.
func (f *FS) FillInodes() {
	for i := range inodes {
		if errors.Is(os.WriteFile(filepath.Join(f.Dir, fmt.Sprint("fill", i)), nil, 0o600), unix.ENOSPC) {
			return
		}
	}
	f.t.Fatal("the file system still has inodes")
}

// ReadOnly remounts the file system read-only.
func (f *FS) ReadOnly() { f.must(unix.Mount("", f.Dir, "", unix.MS_REMOUNT|unix.MS_RDONLY, "")) }

// Repair undoes the faults.
func (f *FS) Repair() {
	f.must(unix.Mount("", f.Dir, "", unix.MS_REMOUNT, ""))
	names, err := filepath.Glob(filepath.Join(f.Dir, "fill*"))
	f.must(err)
	for _, name := range names {
		f.must(os.Remove(name))
	}
}

func (f *FS) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}
