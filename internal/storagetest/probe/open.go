package probe

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/blockdev"
	"github.com/quorate/quorate/pkg/filesystem"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/reservation"
)

// Open opens a whole disk, or a shared file whose server enforces reservations, for reading. The caller closes Disk.Data.
func Open(name string, id int32, node model.NodeID) (*Disk, error) {
	d, f := &Disk{Name: name, ID: id, Node: node}, &file{path: name}
	var err error
	if info, statErr := os.Stat(name); statErr == nil && info.Mode().IsRegular() {
		d.Reservations, err = openShared(name)
	} else {
		d.Reservations, d.Identity, err = f.openDevice(name)
	}
	if err != nil {
		return nil, err
	}
	if f.File, err = os.OpenFile(f.path, os.O_RDONLY|unix.O_DIRECT, 0); err != nil {
		return nil, err
	}
	if d.Size, err = f.Seek(0, io.SeekEnd); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	d.Data = f
	return d, nil
}

func openShared(name string) (reservation.Device, error) {
	dev, err := reservation.OpenFile(name, "")
	if _, advisory := dev.(interface{ Advisory() }); advisory {
		return nil, Unfit("%s does not enforce reservations: it is a file, and its reservation would only be advisory", name)
	}
	return dev, err
}

// file is the Data of a block device or shared file.
type file struct {
	*os.File
	path string
	// device is nil for a regular file.
	device  *blockdev.Device
	claimed bool
}

func (f *file) openDevice(name string) (dev reservation.Device, identity string, err error) {
	host := blockdev.Host()
	found, err := host.Find(name)
	if err != nil {
		return nil, "", fmt.Errorf("%w: connect the disk to this host, or leave the host out of the test", err)
	}
	f.path, f.device = found.Path, &found
	if dev, err = reservation.OpenDisk(found.Path); err != nil {
		return nil, "", Unfit("%v", err)
	}
	identity, _, err = host.Identity(found)
	return dev, identity, err
}

// Claim implements Data. While a block device is open exclusively, nothing on this host can mount it or build on it.
func (f *file) Claim() error {
	if f.claimed {
		return nil
	}
	flags := os.O_RDWR | unix.O_DIRECT | unix.O_DSYNC
	if f.device != nil {
		flags |= os.O_EXCL
		unused, err := blockdev.Host().Unused()
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(unused, func(d blockdev.Device) bool { return d.Name == f.device.Name }) {
			return Unfit("%s has partitions, is part of another device, or is read-only or removable: name a free disk", f.path)
		}
	}
	writable, err := os.OpenFile(f.path, flags, 0)
	if errors.Is(err, unix.EBUSY) {
		return Unfit("%s is mounted, or another program has opened it exclusively: name a free disk", f.path)
	}
	if err != nil {
		return err
	}
	readOnly := f.File
	f.File, f.claimed = writable, true
	return readOnly.Close()
}

// WriteAt implements Data. A file server has no error of its own for a reservation conflict, and refuses the write with EIO.
func (f *file) WriteAt(p []byte, off int64) (int, error) {
	n, err := f.File.WriteAt(p, off)
	if f.device == nil && errors.Is(err, unix.EIO) {
		err = fmt.Errorf("%w (%w)", unix.EBADE, err)
	}
	return n, err
}

// Signature implements Data.
func (f *file) Signature() string {
	buffered, err := os.Open(f.path)
	if err != nil {
		return ""
	}
	defer buffered.Close()
	found, _ := filesystem.Look(buffered) // the name only improves a message
	return found.Name
}

// Overlaps reports whether two names lead to the same file on this host, or to devices that share a disk.
func Overlaps(a, b string) bool {
	if a == b {
		return true
	}
	if disks := disksOf(a); len(disks) > 0 {
		return slices.ContainsFunc(disksOf(b), func(name string) bool { return slices.Contains(disks, name) })
	}
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(first, second)
}

// disksOf returns the kernel names, paths and WWIDs of the whole disks under a device; none if the name is not a device here.
func disksOf(name string) []string {
	host := blockdev.Host()
	d, err := host.Find(name)
	if err != nil {
		return nil
	}
	disks, _ := host.Disks(d) // a device that Quorate cannot resolve still has its own name
	var names []string
	for _, disk := range append(disks, d) {
		names = append(names, disk.Name)
		if identity, _, _ := host.Identity(disk); identity != "" {
			names = append(names, identity)
		}
		if disk.Kind == blockdev.Multipath {
			paths, _ := host.Below(disk)
			for _, path := range paths {
				names = append(names, path.Name)
			}
		}
	}
	return names
}
