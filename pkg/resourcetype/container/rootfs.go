package container

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/moby/sys/user"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/resourcetype/internal/datadir"
)

// maxRootFile limits the files that the agent reads from a container's root file system.
const maxRootFile = 4 << 20

var hostNamePattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

func (b bind) isRoot() bool { return b.target == "/" }

// root returns the mount that holds the root file system, or nil if the container runs an image.
func (p *plan) root() *bind {
	if i := slices.IndexFunc(p.mounts, bind.isRoot); i >= 0 {
		return &p.mounts[i]
	}
	return nil
}

// requireRoot refuses a root file system that does not exist. Unlike a data directory, an empty one is of no use.
func requireRoot(disk datadir.Root, subPath string) error {
	exists, err := disk.Exists(subPath)
	if err != nil || exists {
		return err
	}
	return fmt.Errorf("%s has no directory %s: copy the container's root file system there", disk.Dir.Name(), subPath)
}

// readInRoot reads a file as a container with that root sees it. A missing file is empty.
//
// The container controls these files. Links therefore resolve inside the root, and the file is opened for reading
// only once it is known to be regular: a FIFO would block the agent, and a device node would lead to the host.
func readInRoot(root, path string) ([]byte, error) {
	dir, err := openDirectory(root, true)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	how := unix.OpenHow{Flags: unix.O_PATH | unix.O_CLOEXEC, Resolve: unix.RESOLVE_IN_ROOT | unix.RESOLVE_NO_MAGICLINKS}
	fd, err := unix.Openat2(int(dir.Fd()), path, &how)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("opening the container's %s: %w", path, err)
	}
	found := os.NewFile(uintptr(fd), path)
	defer found.Close()
	if info, err := found.Stat(); err != nil || !info.Mode().IsRegular() || info.Size() > maxRootFile {
		return nil, fmt.Errorf("the container's %s must be a regular file of at most %d MiB", path, maxRootFile>>20)
	}
	file, err := os.Open(datadir.Name(found))
	if err != nil {
		return nil, fmt.Errorf("opening the container's %s: %w", path, err)
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, maxRootFile))
}

// userIn finds a user, given as in a Dockerfile's USER, in a root file system. The empty name is root.
func userIn(root, name string) (*user.ExecUser, error) {
	users, err := readInRoot(root, "/etc/passwd")
	if err != nil {
		return nil, err
	}
	groups, err := readInRoot(root, "/etc/group")
	if err != nil {
		return nil, err
	}
	return user.GetExecUser(name, nil, bytes.NewReader(users), bytes.NewReader(groups))
}

// hostNameIn returns the name in a root file system's /etc/hostname, or "" if it has no valid one. The runtime must
// set it, because the container lacks the capability.
func hostNameIn(root string) string {
	raw, _ := readInRoot(root, "/etc/hostname") // like an init system, go on without the name
	for line := range strings.Lines(string(raw)) {
		if name := strings.TrimSpace(line); hostNamePattern.MatchString(name) {
			return name
		}
	}
	return ""
}

// keepsOwn reports whether the container uses its own version of a file that other containers get from the host.
func (p *plan) keepsOwn(path string) bool {
	root := p.root()
	if !p.init || root == nil {
		return false
	}
	content, _ := readInRoot(root.source, path) // the host's file replaces one that cannot be read
	return len(content) > 0
}
