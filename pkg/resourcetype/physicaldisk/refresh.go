package physicaldisk

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/blockdev"
	"github.com/quorate/quorate/pkg/bounded"
	"github.com/quorate/quorate/pkg/internal/mpath"
	"github.com/quorate/quorate/pkg/resourcetype/internal/blockio"
)

// rescanLimit is how long a takeover waits for a path to report its capacity.
const rescanLimit = time.Second

// Refresh implements storage.
func (h *linux) Refresh(ctx context.Context, device string) error {
	d, err := h.devices.Find(device)
	if err != nil {
		return err
	}
	disks, err := h.devices.Disks(d)
	if err != nil {
		return err
	}
	disk := disks[0] // a partition is on one disk
	err = h.refreshSize(ctx, disk)
	if d.Kind != blockdev.Partition {
		return err
	}
	return errors.Join(err, h.refreshPartitions(ctx, disk, d))
}

// refreshSize asks each path for the disk's capacity. An NVMe controller announces a new one by itself.
func (h *linux) refreshSize(ctx context.Context, disk blockdev.Device) error {
	paths := []blockdev.Device{disk}
	if disk.Kind == blockdev.Multipath {
		var err error
		if paths, err = h.devices.Below(disk); err != nil {
			return err
		}
	}
	var all sync.WaitGroup
	for _, path := range paths {
		if path.Kind == blockdev.SCSI && h.devices.Running(path) {
			all.Go(func() { rescan(ctx, path) })
		}
	}
	all.Wait()
	for _, path := range paths {
		if h.devices.Size(path) > h.devices.Size(disk) {
			return mpath.Resize(ctx, disk)
		}
	}
	return nil
}

// rescan ignores errors: a path that fails keeps its old size.
func rescan(ctx context.Context, path blockdev.Device) {
	_, _ = bounded.Do(ctx, "rescan of "+path.Name, rescanLimit, func() (struct{}, error) {
		return struct{}{}, os.WriteFile(filepath.Join("/sys/block", path.Name, "device/rescan"), []byte("1"), 0)
	})
}

func (h *linux) refreshPartitions(ctx context.Context, disk, partition blockdev.Device) error {
	if err := dropCache(ctx, disk.Path); err != nil { // the old table may be cached
		return err
	}
	if disk.Kind == blockdev.Multipath {
		return mpath.UpdatePartitions(ctx, h.devices, disk, partition)
	}
	_, err := bounded.Do(ctx, "partitions of "+disk.Name, blockio.LookLimit, func() ([]byte, error) { return runTool(ctx, "partx", "--update", disk.Path) })
	return err
}

func dropCache(ctx context.Context, device string) error {
	_, err := bounded.Do(ctx, device, blockio.LookLimit, func() (struct{}, error) {
		file, err := os.Open(device)
		if err != nil {
			return struct{}{}, err
		}
		defer func() { _ = file.Close() }()
		return struct{}{}, unix.IoctlSetInt(int(file.Fd()), unix.BLKFLSBUF, 0)
	})
	return err
}
