package container

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/blockdev"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// The ioctl of ext4 and XFS that shuts a file system down, and its flag for writing nothing more; see ioctl_xfs_goingdown(2).
const (
	shutdownIoctl   = 0x8004587d
	shutdownNoFlush = 2
)

// holdSharedMounts opens the file systems that a cluster node has mounted from its shared disks, so that they outlive its processes.
// Otherwise the last process would write their cached data back before it exits. That is safe (rule O38), but it can take long enough
// to make this host miss its self-fence deadline.
//
// The caller kills the container and then calls discard, which shuts the file systems down and releases them in the background.
func holdSharedMounts(inst *resourcetype.Instance, pid int) (discard func()) {
	var roots []*os.File
	if p, err := params(inst.Spec); err == nil && len(p.SharedDisks) > 0 {
		roots = openSharedMounts(pid, p.SharedDisks)
	}
	return func() {
		for _, root := range roots {
			go func() {
				if err := unix.IoctlSetPointerInt(int(root.Fd()), shutdownIoctl, shutdownNoFlush); err != nil {
					inst.Log.Info("Failed to shut down a file system of a killed container; the kernel writes its cached data back",
						"resource", inst.Resource.String(), "reason", err.Error())
				}
				_ = root.Close()
			}()
		}
	}
}

// openSharedMounts opens the file systems on shared disks that the process has mounted and the host has not.
func openSharedMounts(pid int, disks []v1alpha1.ContainerSharedDisk) []*os.File {
	file, err := os.Open(fmt.Sprintf("/proc/%d/mountinfo", pid))
	if err != nil {
		return nil // it has exited
	}
	defer func() { _ = file.Close() }()
	inside, _ := mountinfo.GetMountsFromReader(file, nil)
	outside, err := mountinfo.GetMounts(nil)
	if err != nil {
		return nil
	}
	var roots []*os.File
	for _, m := range inside {
		if m.Major == 0 || slices.ContainsFunc(outside, func(o *mountinfo.Info) bool { return o.Major == m.Major && o.Minor == m.Minor }) {
			continue
		}
		root, err := os.OpenFile(fmt.Sprintf("/proc/%d/root%s", pid, m.Mountpoint), os.O_RDONLY|unix.O_DIRECTORY, 0)
		if err != nil {
			continue
		}
		// What was opened decides, because the path may lead to another file system by now.
		var st unix.Stat_t
		onDisk := func(d v1alpha1.ContainerSharedDisk) bool {
			return isOnSharedDisk(unix.Major(st.Dev), unix.Minor(st.Dev), d)
		}
		if unix.Fstat(int(root.Fd()), &st) == nil && int(unix.Major(st.Dev)) == m.Major && int(unix.Minor(st.Dev)) == m.Minor &&
			slices.ContainsFunc(disks, onDisk) {
			roots = append(roots, root)
		} else {
			_ = root.Close()
		}
	}
	return roots
}

// isOnSharedDisk reports whether a block device is part of a shared disk. It sends nothing to the storage.
func isOnSharedDisk(major, minor uint32, shared v1alpha1.ContainerSharedDisk) bool {
	if major == loopMajor {
		raw, err := os.ReadFile(fmt.Sprintf("/sys/dev/block/%d:%d/loop/backing_file", major, minor))
		file := strings.TrimSuffix(string(raw), "\n")
		return err == nil && (file == shared.Device || shared.Directory != "" && strings.HasPrefix(file, shared.Directory+"/"))
	}
	if !strings.HasPrefix(shared.Device, "/dev/") {
		return false
	}
	disk, err := blockdev.Host().Find(shared.Device)
	return err == nil && slices.ContainsFunc(withPartitions(disk), func(d blockdev.Device) bool { return d.Major == major && d.Minor == minor })
}
