package smb

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

const ownNamespace = "/proc/thread-self/ns/mnt"

// systemPaths are what Samba uses of the host, apart from /dev, /proc and /sys.
var systemPaths = []string{
	"/etc/hosts", "/etc/nsswitch.conf", "/etc/resolv.conf", "/lib", "/lib64", "/tmp", "/usr/bin", "/usr/lib", "/usr/libexec", "/usr/sbin",
	"/usr/share", "/var/tmp",
}

// namespace is the mount namespace of one of Samba's programs. Its mounts are invisible on the host, and end with its last process.
type namespace struct{ *os.File }

// newNamespace creates a namespace that has the group's accounts and an empty exportsDir.
func newNamespace(srv *backend.Server) (ns namespace, err error) {
	err = proc.OnOwnThread(func() (err error) {
		if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
			return err
		}
		if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
			return err
		}
		if err := dropMounts(append([]string{exportsDir, srv.RunDir, srv.LogPath, srv.Cgroup, findProgram("smbd")}, systemPaths...)); err != nil {
			return err
		}
		if err := replaceSystemFiles(srv); err != nil {
			return err
		}
		ns.File, err = os.Open(ownNamespace)
		return err
	})
	if err != nil {
		return ns, fmt.Errorf("creating the mount namespace of smbd: %w", err)
	}
	return ns, nil
}

// spawn starts one of Samba's daemons in a namespace of its own.
func spawn(srv *backend.Server, argv, env []string) error {
	ns, err := newNamespace(srv)
	if err != nil {
		return err
	}
	defer ns.Close()
	return ns.spawn(srv, argv, env)
}

// spawn starts a daemon that has the same host name on every owner.
func (ns namespace) spawn(srv *backend.Server, argv, env []string) error {
	return proc.InNamespace(ns.File, func() error {
		if err := unix.Unshare(unix.CLONE_NEWUTS); err != nil {
			return fmt.Errorf("creating a UTS namespace: %w", err)
		}
		if err := unix.Sethostname([]byte(hostName(srv))); err != nil {
			return fmt.Errorf("setting the server's host name: %w", err)
		}
		_, err := srv.Spawn(argv, env)
		return err
	})
}

// runServerTool is runTool for a program that needs the group's accounts or its winbindd.
func runServerTool(ctx context.Context, srv *backend.Server, name string, args ...string) (out string, err error) {
	ns, err := toolNamespace(srv)
	if err != nil {
		return "", err
	}
	defer ns.Close()
	err = proc.InNamespace(ns.File, func() (err error) {
		out, err = runTool(ctx, nil, name, args...)
		return err
	})
	return out, err
}

// toolNamespace prefers the namespace of smbd, because a new one holds the disks of all groups for a moment.
func toolNamespace(srv *backend.Server) (namespace, error) {
	if ns, err := openNamespace(srv); err == nil {
		usable := false
		if proc.InNamespace(ns.File, func() error { usable = hasSystemFiles(); return nil }) == nil && usable {
			return ns, nil
		}
		_ = ns.Close()
	}
	return newNamespace(srv)
}

// openNamespace returns the namespace of the running smbd, which Start has spawned last.
func openNamespace(srv *backend.Server) (namespace, error) {
	if len(srv.PIDs) == 0 {
		return namespace{}, errors.New("smbd is not running")
	}
	file, err := os.Open(fmt.Sprintf("/proc/%d/ns/mnt", srv.PIDs[len(srv.PIDs)-1]))
	if err != nil {
		return namespace{}, fmt.Errorf("opening the mount namespace of smbd: %w", err)
	}
	own, ownErr := os.Stat(ownNamespace)
	other, otherErr := file.Stat()
	if err = errors.Join(ownErr, otherErr); err == nil && os.SameFile(own, other) {
		err = fmt.Errorf("smbd has no mount namespace of its own: %w", backend.ErrRestart)
	}
	if err != nil {
		return namespace{}, errors.Join(err, file.Close())
	}
	return namespace{file}, nil
}

// dropMounts unmounts what the calling thread's namespace does not need in order to reach paths. A copy of a mount would keep
// another group's disk in use.
func dropMounts(paths []string) error {
	table, err := os.Open("/proc/thread-self/mountinfo")
	if err != nil {
		return err
	}
	defer table.Close()
	mounts, err := mountinfo.GetMountsFromReader(table, nil)
	if err != nil {
		return err
	}
	for _, path := range paths {
		if resolved, err := filepath.EvalSymlinks(path); err == nil {
			paths = append(paths, resolved)
		}
	}
	unneeded := unneededMounts(mounts, paths)
	// onTop does not ask the file system, which may hang.
	onTop := func(path string) int {
		var stat unix.Statx_t
		if unix.Statx(unix.AT_FDCWD, path, unix.AT_SYMLINK_NOFOLLOW|unix.AT_NO_AUTOMOUNT|unix.AT_STATX_DONT_SYNC, unix.STATX_MNT_ID, &stat) != nil {
			return -1
		}
		return int(stat.Mnt_id)
	}
	for _, m := range mounts {
		for unneeded[m.ID] && unneeded[onTop(m.Mountpoint)] {
			if unix.Unmount(m.Mountpoint, unix.MNT_DETACH|unix.UMOUNT_NOFOLLOW) != nil {
				break // the mount is gone already, or locked by a user namespace
			}
		}
	}
	return nil
}

// unneededMounts returns the ids of the mounts of those file systems that are not on the way to any of paths.
func unneededMounts(mounts []*mountinfo.Info, paths []string) map[int]bool {
	contains := func(dir, path string) bool { return dir == "/" || strings.HasPrefix(path+"/", dir+"/") }
	needed, unneeded := map[[2]int]bool{}, map[int]bool{}
	for _, m := range mounts {
		if slices.ContainsFunc(paths, func(path string) bool { return contains(m.Mountpoint, path) }) {
			needed[[2]int{m.Major, m.Minor}] = true
		}
	}
	for _, m := range mounts {
		kernel := slices.ContainsFunc([]string{"/dev", "/proc", "/sys"}, func(dir string) bool { return contains(dir, m.Mountpoint) })
		if !kernel && !needed[[2]int{m.Major, m.Minor}] {
			unneeded[m.ID] = true
		}
	}
	return unneeded
}
