package fileshare

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
	"github.com/quorate/quorate/pkg/resourcetype/internal/datadir"
)

// The agent and the servers use the state directory as root, and a container that mounts the whole disk can change it at any time.
// They therefore reach it only through a mount on which the kernel follows no symbolic link and opens no device. The mount is
// attached nowhere, and ends with the last descriptor, so it cannot outlive the server and keep the disk in use.

// checkedDepth covers every name that the agent or a server chooses, and leaves out the list of NFS clients.
const checkedDepth = 2

func (s *share) mountState(mount string) (*os.File, error) {
	dir, err := openExisting(mount, s.stateDir())
	if err != nil {
		return nil, err
	}
	defer func() { _ = dir.Close() }()
	fd, err := unix.OpenTree(int(dir.Fd()), "", unix.OPEN_TREE_CLONE|unix.OPEN_TREE_CLOEXEC|unix.AT_EMPTY_PATH)
	if err != nil {
		return nil, &fs.PathError{Op: "open_tree", Path: dir.Name(), Err: err}
	}
	tree := os.NewFile(uintptr(fd), dir.Name())
	err = unix.MountSetattr(fd, "", unix.AT_EMPTY_PATH, &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_NOSYMFOLLOW | unix.MOUNT_ATTR_NODEV})
	oldKernel := errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.EINVAL) // before Linux 5.14, only the check below applies
	if err == nil || oldKernel {
		err = refuseSpecialFiles(tree, "", checkedDepth)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("opening the %s server's state: %w", s.spec.Protocol, err), tree.Close())
	}
	return tree, nil
}

func refuseSpecialFiles(tree *os.File, dir string, depth int) error {
	entries, err := os.ReadDir(filepath.Join(datadir.Name(tree), dir))
	if err != nil {
		return err
	}
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		if !entry.IsDir() && !entry.Type().IsRegular() {
			return fmt.Errorf("%s/%s is a symbolic link or a special file: remove it, or restore the original", tree.Name(), path)
		}
		if entry.IsDir() && depth > 1 {
			if err := refuseSpecialFiles(tree, path, depth-1); err != nil {
				return err
			}
		}
	}
	return nil
}

// withState calls use with a server that has its StateDir. It fails if the state is incomplete.
func (s *share) withState(st *state, c configuration, use func(*backend.Server) error) error {
	if err := onDisk(st.Mount, s.checkState); err != nil {
		return err
	}
	tree, err := s.mountState(st.Mount)
	if err != nil {
		return err
	}
	defer func() { _ = tree.Close() }()
	srv := s.server(st, c)
	srv.StateDir = datadir.Name(tree)
	if err := use(srv); err != nil {
		return rewordedError{err, strings.ReplaceAll(err.Error(), srv.StateDir+"/", tree.Name()+"/")}
	}
	return nil
}

// rewordedError names the state directory by its path on the disk.
type rewordedError struct {
	cause error
	text  string
}

func (e rewordedError) Error() string { return e.text }
func (e rewordedError) Unwrap() error { return e.cause }

// holdState starts the process through whose descriptor the server's processes reach the state directory. They cannot inherit it,
// because Samba's helpers close their descriptors, and an operator's tools have none.
func (s *share) holdState(st *state) error {
	tree, err := s.mountState(st.Mount)
	if err != nil {
		return err
	}
	defer func() { _ = tree.Close() }()
	holder, err := s.spawn(holdCommand, nil, []*os.File{tree})
	if err != nil {
		return err
	}
	st.StateHolder = &holder
	return nil
}

// heldStateDir is the path under which the server's processes reach the state directory.
func (s *share) heldStateDir(st *state) string {
	if st.StateHolder == nil { // an older agent has started the server
		return filepath.Join(st.Mount, s.stateDir())
	}
	return fmt.Sprintf("/proc/%d/fd/3", st.StateHolder.PID)
}
