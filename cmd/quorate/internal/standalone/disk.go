package standalone

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"uuid"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/datadir"
	"github.com/quorate/quorate/pkg/blockdev"
	"github.com/quorate/quorate/pkg/filesystem"
	"github.com/quorate/quorate/pkg/reservation"
)

const (
	minDiskBytes = 1e9
	// maxDiskBytes bounds the time for reading all of a disk.
	maxDiskBytes = 64 << 30
)

var devicePath = regexp.MustCompile(`^/[\w/.:+@=,-]{1,255}$`)

// Storage are the flags that name the control plane's disk. At most one is set.
type Storage struct{ Shared, Replicated string }

// resolve returns the zero Disk if no flag is set.
func (s Storage) resolve() (datadir.Disk, error) {
	if s == (Storage{}) {
		return datadir.Disk{}, nil
	}
	path := filepath.Clean(cmp.Or(s.Shared, s.Replicated))
	if !devicePath.MatchString(path) {
		return datadir.Disk{}, fmt.Errorf("disk %q: give an absolute path of at most 256 letters, digits and /_.:+@=,-", path)
	}
	if s.Replicated != "" {
		return resolveReplicated(path)
	}
	return resolveShared(path)
}

func resolveReplicated(path string) (datadir.Disk, error) {
	if _, err := blockdev.Host().Find(path); err != nil {
		return datadir.Disk{}, fmt.Errorf("disk %s: %w", path, err)
	}
	if _, err := exec.LookPath("drbdsetup"); err != nil {
		return datadir.Disk{}, errors.New("--replicated-disk needs the package drbd-utils on both hosts")
	}
	return datadir.Disk{Type: v1alpha1.TypeReplicatedDisk, Device: path}, nil
}

func resolveShared(path string) (datadir.Disk, error) {
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
		return datadir.Disk{Type: v1alpha1.TypeLoopbackDisk, Device: path}, nil
	}
	device, err := blockdev.Host().Find(path)
	if err != nil {
		return datadir.Disk{}, fmt.Errorf("disk %s: %w", path, err)
	}
	stable := blockdev.Host().ByID(device)
	if !device.Reservable() || stable == "" {
		return datadir.Disk{}, fmt.Errorf("%s is not a whole SCSI, NVMe or multipath disk with a WWID: for a local disk, use --replicated-disk", path)
	}
	return datadir.Disk{Type: v1alpha1.TypePhysicalDisk, Device: stable}, nil
}

// localPath is the name under which this host can open the disk, also without udev.
func localPath(disk datadir.Disk) string {
	if device, err := blockdev.Host().Find(disk.Device); err == nil {
		return device.Path
	}
	return disk.Device
}

func openReservation(disk datadir.Disk, nexus string) (reservation.Device, error) {
	if disk.Type == v1alpha1.TypeLoopbackDisk {
		return reservation.OpenFile(disk.Device, nexus)
	}
	return reservation.OpenDisk(localPath(disk))
}

// checkUnused accepts a disk that no host has mounted or reserved, and that has only zeros or our own unfinished file system.
func checkUnused(ctx context.Context, disk datadir.Disk) error {
	file, err := os.OpenFile(localPath(disk), os.O_RDONLY|os.O_EXCL, 0)
	if err != nil {
		return fmt.Errorf("disk %s is in use or unreadable: %w", disk.Device, err)
	}
	defer file.Close()
	if err := checkContents(ctx, file, disk.Formatting); err != nil {
		return fmt.Errorf("disk %s was left untouched: %w", disk.Device, err)
	}
	if disk.Type == v1alpha1.TypeReplicatedDisk {
		return nil
	}
	device, err := openReservation(disk, "")
	if err != nil {
		return err
	}
	status, err := device.ReadStatus(ctx)
	if err != nil {
		return fmt.Errorf("disk %s must support persistent reservations: %w", disk.Device, err)
	}
	if len(status.Keys) > 0 {
		return fmt.Errorf("disk %s is in use: it has the reservation keys %s", disk.Device, reservation.FormatKeys(status.Keys))
	}
	return nil
}

func checkContents(ctx context.Context, file *os.File, formatting string) error {
	const advice = "choose another disk, or erase all of it with `blkdiscard --zeroout`"
	size, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	found, err := filesystem.Look(file)
	switch {
	case formatting != "" && err == nil && (found.Name == "" || found.UUID == strings.ReplaceAll(formatting, "-", "")):
		return nil
	case found.Name != "":
		return fmt.Errorf("it has data (%s): %s", found.Name, advice)
	case size < minDiskBytes || size > maxDiskBytes:
		return fmt.Errorf("it has %d MiB, and must have between 1 and %d GiB", size>>20, maxDiskBytes>>30)
	}
	const chunk = 1 << 20
	buffer, zeros := make([]byte, chunk), make([]byte, chunk)
	for offset := int64(0); offset < size && ctx.Err() == nil; offset += chunk {
		n, err := file.ReadAt(buffer[:min(chunk, size-offset)], offset)
		if err != nil {
			return err
		}
		if !bytes.Equal(buffer[:n], zeros[:n]) {
			return fmt.Errorf("it has data at %d MiB: %s", offset>>20, advice)
		}
	}
	return context.Cause(ctx)
}

// requestDisk formats an unused disk and asks the server to move there.
func requestDisk(ctx context.Context, dir datadir.Dir, disk datadir.Disk) error {
	earlier, err := dir.Disk()
	switch {
	case err != nil || earlier == disk:
		return err
	case earlier.Usable():
		return fmt.Errorf("the data is already to move to %s: first run `quorate control-plane store --cancel`", earlier.Device)
	case earlier.Device == disk.Device && earlier.Type == disk.Type:
		disk.Formatting = earlier.Formatting
	}
	if err := checkUnused(ctx, disk); err != nil {
		return err
	}
	if disk.Type != v1alpha1.TypeReplicatedDisk { // the agents format that one
		disk.Formatting = cmp.Or(disk.Formatting, uuid.NewV4().String())
		if err := dir.SetDisk(disk); err != nil {
			return err
		}
		if err := run(ctx, "mkfs.ext4", "-q", "-F", "-U", disk.Formatting, localPath(disk)); err != nil {
			return err
		}
		disk.Formatting = ""
	}
	return dir.SetDisk(disk)
}
