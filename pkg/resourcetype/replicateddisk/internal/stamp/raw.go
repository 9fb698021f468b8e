package stamp

import (
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/blocks"
)

// AdvanceRaw is Advance for a device without a file system, whose end is reserved. The counter is in the last block, so
// it starts again after the device has grown. A partition table or an array keeps a copy of its header near there: a
// block that holds anything but zeros or a counter is never overwritten.
func AdvanceRaw(device, owner string) (Stamp, error) {
	file, err := os.OpenFile(device, os.O_RDWR|unix.O_DIRECT, 0)
	if err != nil {
		return Stamp{}, err
	}
	defer file.Close()
	size, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return Stamp{}, err
	}
	aligned, err := unix.Mmap(-1, 0, blocks.Size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return Stamp{}, err
	}
	defer func() { _ = unix.Munmap(aligned) }()
	offset := RawOffset(size)
	count, err := increment(file, offset, aligned, owner)
	if errors.Is(err, errOtherData) {
		err = fmt.Errorf("the last %d bytes of %s hold other data: overwrite them with zeros if nothing needs them",
			blocks.Size, device)
	}
	return Stamp{Offset: offset, Count: count}, err
}

// RawOffset returns where a raw device of a size has its counter.
func RawOffset(size int64) int64 { return size/blocks.Size*blocks.Size - blocks.Size }
