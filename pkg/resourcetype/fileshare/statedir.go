package fileshare

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/typespec/sharedisk"
	"github.com/quorate/quorate/pkg/resourcetype/internal/datadir"
)

// stateDir is the path of the server's state directory, or of an entry in it, below the top of its disk.
func (s *share) stateDir(entry ...string) string {
	return filepath.Join(sharedisk.StateDir, strings.ToLower(string(s.spec.Protocol)), filepath.Join(entry...))
}

// stateDisk returns the mount path of the disk with the server's state. It creates the state directory at the server's first start.
func (s *share) stateDisk(st *state, holder string) (string, error) {
	mounts := sharedisk.Common(nil, s.inst.Disks)
	if inUse := st.Started || len(st.Members) > 0; inUse {
		if !slices.Contains(mounts, st.Mount) {
			return "", fmt.Errorf("the group's %s server keeps its state on the disk at %s: add that disk to dependsOn", s.spec.Protocol, st.Mount)
		}
		return st.Mount, nil
	}
	preferred := cmp.Or(s.inst.Disks[sharedisk.StateKey], holder)
	var lost error
	for _, mount := range append([]string{preferred}, mounts...) {
		found := false
		err := onDisk(mount, func(disk datadir.Root) (err error) {
			found, err = disk.Exists(s.stateDir())
			if _, elsewhere, _ := disk.Recorded(s.elsewhereRecord()); elsewhere && lost == nil {
				record := filepath.Join(mount, sharedisk.RecordsDir, s.elsewhereRecord())
				lost = fmt.Errorf("add the disk that has %s, or delete the directory %s to start empty", s.stateDir(), record)
			}
			return err
		})
		if found {
			return mount, onDisk(mount, s.useStateDir)
		}
		if datadir.IsLost(err) {
			lost = err
		}
	}
	if lost != nil {
		return "", fmt.Errorf("the %s server's state is on none of the disks in dependsOn: %w", s.spec.Protocol, lost)
	}
	return preferred, onDisk(preferred, s.useStateDir)
}

// useStateDir creates the state directory unless it exists, and makes sure that only root can enter it.
func (s *share) useStateDir(disk datadir.Root) error {
	if !s.hasState(disk) {
		dir, _, err := disk.Use(s.stateDir(), 0o700)
		if err != nil {
			return fmt.Errorf("creating the server's state directory: %w", err)
		}
		_ = dir.Close()
	}
	top, err := disk.Open(sharedisk.StateDir)
	if err != nil {
		return err
	}
	defer func() { _ = top.Close() }()
	var stat unix.Stat_t
	if err := unix.Fstat(int(top.Fd()), &stat); err != nil {
		return &fs.PathError{Op: "stat", Path: top.Name(), Err: err}
	}
	if int(stat.Uid) != os.Geteuid() {
		return fmt.Errorf("%s holds the server's state but belongs to user %d: check its contents and run chown -R root on it", top.Name(), stat.Uid)
	}
	if stat.Mode&0o077 != 0 {
		return top.Chmod(0o700)
	}
	return nil
}

// hasState reports whether the state directory has any entry.
func (s *share) hasState(disk datadir.Root) bool {
	dir, err := disk.Open(s.stateDir())
	if err != nil {
		return false
	}
	defer func() { _ = dir.Close() }()
	names, _ := dir.Readdirnames(1)
	return len(names) > 0
}

// checkState fails if a file of the server's state is lost. The server would create an empty one, with new ids.
func (s *share) checkState(disk datadir.Root) error {
	for _, name := range s.backend.Traits().StateFiles {
		if _, err := disk.Exists(s.stateDir(name)); err != nil {
			return fmt.Errorf("the %s server's state is incomplete: %w", s.spec.Protocol, err)
		}
	}
	return nil
}
