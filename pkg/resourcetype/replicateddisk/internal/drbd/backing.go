package drbd

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/pkg/filesystem"
)

const (
	chunk = 1 << 20
	// MinSize is the size of the smallest backing device, in bytes.
	MinSize = 16 * chunk
	// A device is blank if edgeChunks at each end and sampleChunks spread over it are zero. That is all of a device of up to 1 GiB.
	edgeChunks, sampleChunks = 64, 1024

	// The superblock of internal metadata is the device's last aligned block: see struct meta_data_on_disk.
	superblockSize, magicOffset = 4096, 60
	magicClean, magicUnclean    = 0x8374026b, 0x8374026c
)

// Content is what a backing device holds.
type Content struct {
	// Metadata is true if the device ends in DRBD 8 metadata. The other fields are then unset.
	Metadata bool
	Blank    bool
	// Kind names a known file system or volume format.
	Kind string
	// Fingerprint is a hash of the first data on the device, and of its position.
	Fingerprint string
}

// Inspect reads a backing device that nothing uses. It fails with EBUSY if the device is mounted or otherwise claimed.
func Inspect(path string) (Content, error) {
	return outside.Observe("inspect", path, func() (Content, error) { return inspect(path) })
}

func inspect(path string) (Content, error) {
	file, size, err := openBacking(path, os.O_RDONLY|unix.O_EXCL)
	if err != nil {
		return Content{}, err
	}
	defer func() { _ = file.Close() }()
	var magic [4]byte
	if _, err := file.ReadAt(magic[:], superblockAt(size)+magicOffset); err != nil {
		return Content{}, err
	}
	if m := binary.BigEndian.Uint32(magic[:]); m == magicClean || m == magicUnclean {
		return Content{Metadata: true}, nil
	}
	return scan(file, size, 0)
}

// InspectHead reads only the start of a backing device, which DRBD may have attached.
func InspectHead(path string) (Content, error) {
	return inspectPart("inspect head", path, func(file *os.File, _ int64) (Content, error) { return scan(file, chunk, 0) })
}

// InspectBody reads the part of a backing device before the metadata. DRBD may have attached the device.
func InspectBody(path string) (Content, error) {
	return inspectPart("inspect body", path, func(file *os.File, size int64) (Content, error) {
		return scan(file, UsableSize(size), 0)
	})
}

// FingerprintAfterWipe returns the fingerprint that Inspect will find after Wipe, if the device is then not blank.
func FingerprintAfterWipe(path string) (string, error) {
	content, err := inspectPart("inspect rest", path, func(file *os.File, size int64) (Content, error) {
		return scan(file, size, 1)
	})
	return content.Fingerprint, err
}

func inspectPart(operation, path string, read func(file *os.File, size int64) (Content, error)) (Content, error) {
	return outside.Observe(operation, path, func() (Content, error) {
		file, size, err := openBacking(path, os.O_RDONLY)
		if err != nil {
			return Content{}, err
		}
		defer file.Close()
		return read(file, size)
	})
}

func openBacking(path string, flags int) (*os.File, int64, error) {
	file, err := os.OpenFile(path, flags, 0)
	if err != nil {
		return nil, 0, err
	}
	size, err := file.Seek(0, io.SeekEnd)
	if err == nil && size < MinSize {
		err = fmt.Errorf("%s has %d bytes, and needs at least %d MiB", path, size, MinSize/chunk)
	}
	if err != nil {
		return nil, 0, errors.Join(err, file.Close())
	}
	// DRBD writes past the page cache. Without readahead, the scan reads only its samples.
	_ = unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED)
	_ = unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_RANDOM)
	return file, size, nil
}

// scan finds the first data from the chunk with the index first on.
func scan(file *os.File, size, first int64) (Content, error) {
	chunks := (size + chunk - 1) / chunk
	stride := (chunks + sampleChunks - 1) / sampleChunks
	buffer, zeros := make([]byte, chunk), make([]byte, chunk)
	for i := first; i < chunks; i++ {
		if i >= edgeChunks && i < chunks-edgeChunks && i%stride != 0 {
			continue
		}
		data := buffer[:min(chunk, size-i*chunk)]
		if _, err := file.ReadAt(data, i*chunk); err != nil {
			return Content{}, err
		}
		if !bytes.Equal(data, zeros[:len(data)]) {
			found, err := filesystem.Look(file)
			return Content{Kind: found.Name, Fingerprint: fmt.Sprintf("%d/%x", i, sha256.Sum256(data))}, err
		}
	}
	return Content{Blank: true}, nil
}

// wipe zeroes both ends of a backing device, where file systems, partition tables and DRBD keep their signatures.
func wipe(path string) error {
	file, size, err := openBacking(path, os.O_WRONLY|unix.O_EXCL)
	if err != nil {
		return err
	}
	// The metadata goes first: a copy must never look intact while its start is missing.
	for _, offset := range []int64{size - chunk, 0} {
		if _, err := file.WriteAt(make([]byte, chunk), offset); err != nil {
			return errors.Join(err, file.Close())
		}
		if err := file.Sync(); err != nil {
			return errors.Join(err, file.Close())
		}
	}
	return file.Close()
}

// UsableSize is a lower bound for the bytes that a backing device leaves for data. The bitmap takes one bit for each 4 KiB.
func UsableSize(backing int64) int64 { return backing - backing/(4096*8) - chunk }
