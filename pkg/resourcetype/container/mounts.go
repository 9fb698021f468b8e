package container

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/datadir"
)

// source is a directory that a container will see, held open, so that it can be told from another one that has come to its place.
type source struct {
	bind
	dir *os.File
}

// sources finds the directories of an instance's mounts. They are created at their first use, and no symbolic link is followed below the
// disk's mount point, nor anywhere in a host path. The caller closes them.
func sources(inst *resourcetype.Instance, p *v1alpha1.Container) (all []source, err error) {
	defer func() {
		if err != nil {
			closeAll(all)
		}
	}()
	mounts := slices.Clone(p.Mounts)
	// What lies in another mount comes after it.
	slices.SortFunc(mounts, func(a, b v1alpha1.ContainerMount) int { return strings.Compare(a.Path, b.Path) })
	for _, m := range mounts {
		root, err := openRootOf(inst, m)
		if err != nil {
			return all, err
		}
		dir, err := useSubPath(inst, root, m)
		_ = root.Dir.Close()
		if datadir.IsLost(err) {
			err = resourcetype.Confine(err) // the next host has the same disk, or would start empty below its own hostPath
		}
		if err != nil {
			return all, fmt.Errorf("mount %s of %s: %w", m.Path, inst.Resource, err)
		}
		all = append(all, source{dir: dir, bind: bind{source: dir.Name(), target: m.Path, readOnly: m.ReadOnly}})
	}
	return all, nil
}

func closeAll(all []source) {
	for _, s := range all {
		_ = s.dir.Close()
	}
}

// rootOf is the directory below which a mount's subPath lies. A disk must be mounted there: what is written beneath a mount point would
// be on the host's own disk.
func rootOf(inst *resourcetype.Instance, m v1alpha1.ContainerMount) (string, error) {
	if m.HostPath != "" {
		return m.HostPath, nil
	}
	root := inst.Disks[m.Disk]
	if root == "" {
		return "", fmt.Errorf("mount %s of %s: its group has no mounted disk Resource %q", m.Path, inst.Resource, m.Disk)
	}
	var here, above unix.Stat_t
	if err := unix.Lstat(root, &here); err != nil {
		return "", fmt.Errorf("mount %s of %s: inspecting %s: %w", m.Path, inst.Resource, root, err)
	}
	if err := unix.Stat(filepath.Dir(root), &above); err != nil {
		return "", fmt.Errorf("mount %s of %s: inspecting %s: %w", m.Path, inst.Resource, filepath.Dir(root), err)
	}
	if here.Dev == above.Dev {
		return "", fmt.Errorf("mount %s of %s: the disk %s is not mounted on %s; add it to the container's dependsOn", m.Path, inst.Resource, m.Disk, root)
	}
	return root, nil
}

// useSubPath opens the mount's subPath, and creates it if it has never been in use.
func useSubPath(inst *resourcetype.Instance, root datadir.Root, m v1alpha1.ContainerMount) (*os.File, error) {
	if m.Path == "/" {
		if err := requireRoot(root, m.SubPath); err != nil {
			return nil, resourcetype.Confine(err) // the next host has the same disk
		}
	}
	if inst.HasUsed(typespec.MountDirectory(m)) {
		if err := root.Require(m.SubPath); err != nil {
			return nil, err
		}
	}
	dir, _, err := root.Use(m.SubPath, 0o755)
	return dir, err
}

func openRootOf(inst *resourcetype.Instance, m v1alpha1.ContainerMount) (datadir.Root, error) {
	path, err := rootOf(inst, m)
	if err != nil {
		return datadir.Root{}, err
	}
	dir, err := openDirectory(path, m.HostPath == "")
	if err != nil {
		return datadir.Root{}, fmt.Errorf("mount %s of %s: %w", m.Path, inst.Resource, err)
	}
	return datadir.Root{Dir: dir, CrossMounts: true}, nil
}

// openDirectory opens an existing directory. mayLink lets it lie behind symbolic links.
func openDirectory(path string, mayLink bool) (*os.File, error) {
	how := unix.OpenHow{Flags: unix.O_PATH | unix.O_DIRECTORY | unix.O_CLOEXEC, Resolve: unix.RESOLVE_NO_MAGICLINKS}
	if !mayLink {
		how.Resolve |= unix.RESOLVE_NO_SYMLINKS
	}
	fd, err := unix.Openat2(unix.AT_FDCWD, path, &how)
	if err != nil {
		return nil, linkError(path, err)
	}
	return os.NewFile(uintptr(fd), path), nil
}

// Maintain records the sub-paths of a running container, which an older agent may have started, and reports those that are missing.
func (t *Type) Maintain(_ context.Context, inst *resourcetype.Instance) error {
	p, err := params(inst.Spec)
	if err != nil {
		return err
	}
	var problems []error
	for _, m := range p.Mounts {
		if m.SubPath != "" {
			problems = append(problems, recordSubPath(inst, m))
		}
	}
	return errors.Join(problems...)
}

func recordSubPath(inst *resourcetype.Instance, m v1alpha1.ContainerMount) error {
	root, err := openRootOf(inst, m)
	if err != nil {
		return err
	}
	defer func() { _ = root.Dir.Close() }()
	if err := root.Record(m.SubPath); err != nil {
		return err
	}
	if _, err := root.Exists(m.SubPath); err != nil {
		return problem.WithCode(problem.NextStartFails, fmt.Errorf("the container's next start will fail: %w", err))
	}
	return nil
}

func linkError(path string, err error) error {
	switch {
	case errors.Is(err, unix.ELOOP), errors.Is(err, unix.EXDEV):
		return fmt.Errorf("%s contains a symbolic link or .., which could lead outside the paths that the container may access: use a plain directory path", path)
	case errors.Is(err, unix.ENOTDIR):
		return fmt.Errorf("%s is not a directory", path)
	}
	return &fs.PathError{Op: "open", Path: path, Err: err}
}

// verifyMounts looks into the file system of the container's first process, which waits, whether it has the directories that were found.
// The engine was told their names only, and a name may have come to mean something else meanwhile.
func verifyMounts(pid int, all []source) error {
	if len(all) == 0 {
		return nil
	}
	root, err := unix.Open(fmt.Sprintf("/proc/%d/root", pid), unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("inspecting the container's file system: %w", err)
	}
	defer func() { _ = unix.Close(root) }()
	for _, s := range all {
		how := unix.OpenHow{Flags: unix.O_PATH | unix.O_CLOEXEC, Resolve: unix.RESOLVE_IN_ROOT | unix.RESOLVE_NO_MAGICLINKS}
		fd, err := unix.Openat2(root, s.target, &how)
		if err != nil {
			return fmt.Errorf("inspecting %s in the container: %w", s.target, err)
		}
		var want, got unix.Stat_t
		err = errors.Join(unix.Fstat(fd, &got), unix.Fstat(int(s.dir.Fd()), &want), unix.Close(fd))
		if err != nil {
			return fmt.Errorf("inspecting %s in the container: %w", s.target, err)
		}
		if want.Dev != got.Dev || want.Ino != got.Ino {
			return fmt.Errorf("%s in the container is not %s: it was replaced while the container was starting", s.target, s.source)
		}
	}
	return nil
}
