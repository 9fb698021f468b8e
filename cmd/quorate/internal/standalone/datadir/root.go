package datadir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/typespec"
)

// Root contains a host's own data directory and the mount point of the control plane's disk.
type Root string

// Default is the Root of an installed host.
const Default Root = "/var/lib/quorate-control-plane"

// Path returns the path of an entry.
func (r Root) Path(name string) string { return filepath.Join(string(r), name) }

// Mount is the disk's mount point.
func (r Root) Mount() string { return r.Path("disk") }

// Local is the data directory on the host's own file system.
func (r Root) Local() Dir { return Dir(r.Path("data")) }

// OnDisk is the data directory on the disk.
func (r Root) OnDisk() Dir { return Dir(r.Path("disk/data")) }

func (r Root) copying() Dir { return Dir(r.Path("disk/copying")) }
func (r Root) copied() Dir  { return Dir(r.Path("disk/copied")) }

// Open returns the data directory to serve, and finishes a MoveToDisk that was committed. It never creates an empty one.
func (r Root) Open(preferDisk bool) (Dir, error) {
	switch {
	case r.OnDisk().Exists() && (preferDisk || !r.Local().Exists()):
		return r.OnDisk(), nil
	case r.Local().Exists():
		return r.Local(), nil
	case r.copied().Exists():
		return r.OnDisk(), rename(r.copied(), r.OnDisk())
	}
	return "", fmt.Errorf("the control plane's data is in neither %s nor %s: %s", r.Local(), r.OnDisk(), rebuildHint)
}

const rebuildHint = "if it is lost, run `quorate control-plane rebuild`"

// MoveToDisk moves the local data to the mounted disk, unless the disk has data. etcd must be stopped.
//
// Retiring the local directory commits the move. Until then Open ignores the copy, and another attempt replaces it. Afterwards
// Open cannot find the local directory. So at most one copy is ever served, wherever the power fails.
func (r Root) MoveToDisk() error {
	if r.OnDisk().Exists() || !r.Local().Exists() {
		return nil
	}
	for _, step := range r.moveSteps() {
		if err := step(); err != nil {
			return fmt.Errorf("moving %s to the disk: %w", r.Local(), err)
		}
	}
	return nil
}

func (r Root) moveSteps() []func() error {
	return []func() error{
		func() error { return errors.Join(os.RemoveAll(string(r.copied())), os.RemoveAll(string(r.copying()))) },
		func() error { return copyTree(string(r.Local()), string(r.copying())) },
		func() error {
			if disk, err := r.copying().Disk(); !disk.Usable() {
				return errors.Join(errors.New("the request for the disk was cancelled"), err)
			}
			return rename(r.copying(), r.copied())
		},
		func() error { return r.Retire(kept.Request{Reason: "the API's data moved to a disk"}) },
	}
}

// Kept returns the store for the data that has been replaced.
func (r Root) Kept() kept.Store {
	store := kept.Store{Dir: r.Path("kept"), Owner: "quorate-system/control-plane"}
	if r == Default {
		store.StateDir = typespec.AgentStateDir
	}
	return store
}

// Retire sets the local data directory aside with one rename, if there is one, so that it is never served again.
func (r Root) Retire(why kept.Request) error {
	if !r.Local().Exists() {
		return nil
	}
	why.Paths = []string{string(r.Local())}
	_, err := r.Kept().Move(why)
	return err
}

// RetiredName names a directory for state that is no longer used.
func RetiredName(now time.Time) string { return "retired-" + now.UTC().Format("20060102T150405.000Z") }

func rename(from, to Dir) error {
	if err := os.Rename(string(from), string(to)); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(string(to)))
}

// copyTree makes a synced copy that only its owner can read.
func copyTree(from, to string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	if err := os.Mkdir(to, 0o700); err != nil {
		return err
	}
	for _, e := range entries {
		copyEntry := copyFile
		if e.Type() == fs.ModeDir {
			copyEntry = copyTree
		}
		if err := copyEntry(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())); err != nil {
			return err
		}
	}
	return durable.SyncDir(to)
}

func copyFile(from, to string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Sync(), target.Close())
}
