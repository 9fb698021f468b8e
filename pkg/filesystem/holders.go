package filesystem

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/outside"
)

// maxUsers is how many holders of a mount a message names.
const maxUsers = 5

// Holders names the processes and mounts that keep the file system in use; empty if it finds none. It goes by the device
// number, so it also finds holders in other mount namespaces, and those of a mount that has been detached.
func (p Place) Holders() string { return search(outside.Read, "find holders", p, p.holders) }

// search makes an outside call that reads the open files of all processes, which can be slow. It skips what it cannot
// read, so it has no error.
func search[T any](kind outside.Kind, operation string, p Place, perform func() T) T {
	call := outside.Call{Kind: kind, Name: operation, Args: []string{p.Device}}
	found, _ := outside.Do(context.Background(), call, func() (T, error) { return perform(), nil })
	return found
}

func (p Place) holders() string {
	var names []string
	for _, pid := range processes() {
		if how := holds(pid, p.number()); how != "" {
			names = append(names, fmt.Sprintf("process %d (%s), %s", pid, command(pid), how))
		}
	}
	for _, m := range p.mounts() {
		if m.Mountpoint != p.Path {
			names = append(names, "the mount on "+m.Mountpoint)
		}
	}
	for _, c := range copies(p.Major, p.Minor) {
		names = append(names, "a copy left mounted in the mount namespace of "+c.String())
	}
	if more := len(names) - maxUsers; more > 0 {
		names = append(names[:maxUsers], fmt.Sprintf("%d more", more))
	}
	return strings.Join(names, "; ")
}

// Kept adds the holders of the file system to an error which says that the disk is in use.
func (p Place) Kept(err error) error {
	if err == nil || !p.ours() {
		return err
	}
	if holders := p.Holders(); holders != "" {
		return fmt.Errorf("%w: held by %s", err, holders)
	}
	return err
}

// InService reports whether the file system is mounted anywhere in the agent's mount namespace and has not been shut down.
func (p Place) InService() bool {
	return slices.ContainsFunc(p.mounts(), func(m *mountinfo.Info) bool {
		// After a shutdown, ext4 and XFS both fail getxattr with EIO. ext4 still answers stat, and only recent kernels show
		// the shutdown among its mount options.
		_, err := unix.Lgetxattr(m.Mountpoint, "trusted.quorate", nil)
		return !errors.Is(err, unix.EIO)
	})
}

// Lingers reports whether the kernel still has the file system active although it is not mounted on Path.
// It neither opens the device nor scans processes, so it is cheap enough to poll.
func (p Place) Lingers() bool {
	device, err := os.Readlink(fmt.Sprintf("/sys/dev/block/%d:%d", p.Major, p.Minor))
	if err != nil {
		return false
	}
	active := slices.ContainsFunc([]string{"ext4", "xfs"}, func(fs string) bool {
		_, err := os.Stat(filepath.Join("/sys/fs", fs, filepath.Base(device)))
		return err == nil
	})
	return active && !slices.ContainsFunc(p.mounts(), func(m *mountinfo.Info) bool { return m.Mountpoint == p.Path })
}

// Mountpoints returns where the device is mounted in the agent's mount namespace, in the order of mounting.
func (p Place) Mountpoints() []string {
	var paths []string
	for _, m := range p.mounts() {
		paths = append(paths, m.Mountpoint)
	}
	return paths
}

func (p Place) number() uint64 { return unix.Mkdev(p.Major, p.Minor) }
func (p Place) ours() bool     { return p.Ours == nil || p.Ours() }

// mounts returns the mounts of the device in this mount namespace.
func (p Place) mounts() []*mountinfo.Info {
	all, _ := mountinfo.GetMounts(func(i *mountinfo.Info) (skip, stop bool) { return !Mounted{i}.Is(p.Major, p.Minor), false })
	return all
}

// processes lists the host's processes in ascending order.
func processes() []int {
	entries, _ := os.ReadDir("/proc")
	var pids []int
	for _, e := range entries {
		if pid, err := strconv.Atoi(e.Name()); err == nil {
			pids = append(pids, pid)
		}
	}
	slices.Sort(pids)
	return pids
}

func procPath(pid int, name string) string { return "/proc/" + strconv.Itoa(pid) + "/" + name }

// command is the name of a process, with control characters escaped.
func command(pid int) string {
	name, _ := os.ReadFile(procPath(pid, "comm"))
	return strings.Trim(strconv.Quote(strings.TrimSpace(string(name))), `"`)
}

// holds says how the process holds the file system on the device, or "".
func holds(pid int, device uint64) string {
	switch {
	case isOn(procPath(pid, "cwd"), device):
		return "working directory"
	case isOn(procPath(pid, "root"), device):
		return "root directory"
	case mapsFileOn(pid, device):
		return "mapped file"
	}
	files, _ := os.ReadDir(procPath(pid, "fd"))
	if slices.ContainsFunc(files, func(f os.DirEntry) bool { return isOn(procPath(pid, "fd/"+f.Name()), device) }) {
		return "open file"
	}
	return ""
}

// isOn reports whether path leads to the device. It uses cached attributes, so a dead NFS server does not block it.
func isOn(path string, device uint64) bool {
	var st unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC, 0, &st)
	if errors.Is(err, unix.EIO) {
		// An XFS that is shut down fails stat, but statfs still reports its device number as the file system id.
		var fs unix.Statfs_t
		return unix.Statfs(path, &fs) == nil && fs.Type == unix.XFS_SUPER_MAGIC && uint64(uint32(fs.Fsid.Val[0])) == device
	}
	return err == nil && unix.Mkdev(st.Dev_major, st.Dev_minor) == device
}

// mapsFileOn reports whether the process has mapped a file of the device, such as its own binary; see proc_pid_maps(5).
func mapsFileOn(pid int, device uint64) bool {
	file, err := os.Open(procPath(pid, "maps"))
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }()
	const deviceField = 3
	want := fmt.Sprintf("%02x:%02x", unix.Major(device), unix.Minor(device))
	for lines := bufio.NewScanner(file); lines.Scan(); {
		if fields := strings.Fields(lines.Text()); len(fields) > deviceField && fields[deviceField] == want {
			return true
		}
	}
	return false
}
