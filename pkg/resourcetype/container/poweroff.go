package container

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/moby/sys/mountinfo"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/blockdev"
	"github.com/quorate/quorate/pkg/filesystem"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// discardWrites shuts down the file systems that a cluster node has mounted from its shared disks, as a power cut would. Otherwise the
// kernel writes their cached data back when the container dies. That is safe (rule O38), but it can take long enough to delay the
// successor and to make this host miss its self-fence deadline. So a failure is only logged.
func discardWrites(ctx context.Context, inst *resourcetype.Instance, pid int) {
	p, err := params(inst.Spec)
	if err != nil || len(p.SharedDisks) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, tidyQuick)
	defer cancel()
	var all sync.WaitGroup
	for _, place := range sharedMounts(pid, p.SharedDisks) {
		all.Go(func() {
			if err := place.TakeAway(ctx); err != nil {
				inst.Log.Info("Failed to shut down a file system of a container; its cached data is written back when the container exits",
					"resource", inst.Resource.String(), "reason", err.Error())
			}
		})
	}
	all.Wait()
}

// sharedMounts lists the file systems on shared disks that the process has mounted and the host has not.
func sharedMounts(pid int, disks []v1alpha1.ContainerSharedDisk) []filesystem.Place {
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
	var places []filesystem.Place
	for _, m := range inside {
		if m.Major == 0 || slices.ContainsFunc(outside, func(o *mountinfo.Info) bool { return o.Major == m.Major && o.Minor == m.Minor }) {
			continue
		}
		major, minor := uint32(m.Major), uint32(m.Minor) //nolint:gosec // device numbers have 32 bits
		shared := func() bool {
			return slices.ContainsFunc(disks, func(d v1alpha1.ContainerSharedDisk) bool { return isOnSharedDisk(major, minor, d) })
		}
		if shared() {
			places = append(places, filesystem.Place{Path: fmt.Sprintf("/proc/%d/root%s", pid, m.Mountpoint), Major: major, Minor: minor, Ours: shared})
		}
	}
	return places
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
