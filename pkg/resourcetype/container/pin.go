package container

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/resourcetype/internal/datadir"
)

// pinsDir holds a bind mount of each directory of a container while the runtime creates the container. The runtime resolves paths
// as root and creates mount points below them, so it must not get a path in which a tenant can put a link.
//
// It is outside the agent's run directory, so that deleting that directory never reaches users' data.
const pinsDir = "/run/quorate-mounts"

// create has the engine create the container with pinned directories.
func (s *start) create(ctx context.Context) (made *prepared, err error) {
	defer func() { err = errors.Join(err, s.releasePins()) }()
	for i, m := range s.mounts {
		if info, err := m.dir.Stat(); err == nil && !info.IsDir() {
			continue // a shared device, whose path the Cluster allows
		}
		point := filepath.Join(pinsDir, s.record.ID, strconv.Itoa(i))
		if err := pin(m.dir, point); err != nil {
			return nil, fmt.Errorf("mounting %s for the container: %w", m.source, err)
		}
		s.plan.mounts[i].source = point
	}
	if err := s.confine(ctx); err != nil {
		return nil, err
	}
	return s.t.engine.Prepare(ctx, &s.plan)
}

// releasePins removes the pins. An empty directory stays in the place of a root file system until the container ends,
// because runc changes to that path before it runs a health check in the container.
func (s *start) releasePins() error {
	if err := unpin(s.record.ID); err != nil {
		return err
	}
	if root := s.plan.root(); root != nil && strings.HasPrefix(root.source, pinsDir+"/") {
		return os.MkdirAll(root.source, 0o700)
	}
	return nil
}

func pin(dir *os.File, point string) error {
	if err := os.MkdirAll(point, 0o700); err != nil {
		return err
	}
	if err := unix.Mount(datadir.Name(dir), point, "", unix.MS_BIND, ""); err != nil {
		return err
	}
	return unix.Mount("", point, "", unix.MS_PRIVATE, "")
}

// unpin removes a container's pins. Removing a mount point also detaches its copies in other mount namespaces.
func unpin(id string) error {
	dir := filepath.Join(pinsDir, id)
	points, _ := os.ReadDir(dir) // it usually exists only during a start
	for _, entry := range points {
		point := filepath.Join(dir, entry.Name())
		_ = unix.Unmount(point, unix.MNT_DETACH) // if the mount stays, Rmdir fails
		if err := unix.Rmdir(point); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("removing the mount %s: %w", point, err)
		}
	}
	_ = unix.Rmdir(dir)
	return nil
}
