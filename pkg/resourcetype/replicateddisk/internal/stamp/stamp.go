// Package stamp keeps a counter in a file system, in a block that can also be read from the unmounted device.
package stamp

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/blocks"
)

const (
	// FileName is the file that holds the counter.
	FileName = ".quorate-stamp"
	magic    = "quorate stamp 1\n"
	// fibmap is the ioctl that finds a file's block on the device.
	fibmap = 1
)

// Stamp is a value of the counter. The zero value means that there is no counter.
type Stamp struct {
	// Offset is the counter's position on the device, in bytes.
	Offset int64  `json:"offset"`
	Count  uint64 `json:"count"`
}

func header(owner string) []byte {
	sum := sha256.Sum256([]byte(owner))
	return append([]byte(magic), sum[:]...)
}

// parse returns 0 for anything but the owner's counter.
func parse(data []byte, owner string) uint64 {
	rest, found := bytes.CutPrefix(data, header(owner))
	if !found || len(rest) < 8 {
		return 0
	}
	return binary.BigEndian.Uint64(rest)
}

// Read returns the owner's counter at an offset of a device. Its count is 0 if anything else is there.
func Read(ctx context.Context, device string, offset int64, owner string) (Stamp, error) {
	if offset <= 0 {
		return Stamp{}, nil
	}
	within := offset % blocks.Size
	count, err := blocks.Read(ctx, device, blocks.Range{Offset: offset - within, Length: blocks.Size}, func(data []byte) uint64 {
		return parse(data[within:], owner)
	})
	if errors.Is(err, io.EOF) { // the device is from before it was enlarged
		err = nil
	}
	return Stamp{Offset: offset, Count: count}, err
}

// Advance durably adds one to the owner's counter. It returns the zero Stamp if the device is not mounted there, or is still empty.
func Advance(mountPath string, device uint64, owner string) (Stamp, error) {
	dir, err := directory(mountPath, device)
	if errors.Is(err, unix.EXDEV) || errors.Is(err, io.EOF) {
		return Stamp{}, nil
	}
	if err != nil {
		return Stamp{}, err
	}
	defer func() { _ = dir.Close() }()
	if err := unix.Mknodat(int(dir.Fd()), FileName, unix.S_IFREG|0o644, 0); err != nil && !errors.Is(err, unix.EEXIST) {
		return Stamp{}, fmt.Errorf("creating %s: %w", FileName, err)
	}
	file, err := open(int(dir.Fd()), FileName, device, unix.S_IFREG, os.O_RDWR)
	if err != nil {
		return Stamp{}, err
	}
	defer func() { _ = file.Close() }()
	return advance(file, owner)
}

func advance(file *os.File, owner string) (Stamp, error) {
	count, err := increment(file, 0, make([]byte, blocks.Size), owner)
	if errors.Is(err, errOtherData) {
		return Stamp{}, fmt.Errorf("%s holds other data: rename it", FileName)
	}
	if err != nil {
		return Stamp{}, err
	}
	offset, err := locate(file)
	return Stamp{Offset: offset, Count: count}, err
}

var errOtherData = errors.New("the block holds other data")

// increment durably adds one to the counter at an offset of the file. block is a buffer of zeros.
func increment(file *os.File, offset int64, block []byte, owner string) (uint64, error) {
	if _, err := file.ReadAt(block, offset); err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	unwritten := len(bytes.TrimLeft(block, "\x00")) == 0
	if !unwritten && !bytes.HasPrefix(block, []byte(magic)) {
		return 0, errOtherData
	}
	count := parse(block, owner) + 1
	copy(block, binary.BigEndian.AppendUint64(header(owner), count))
	if _, err := file.WriteAt(block, offset); err != nil {
		return 0, err
	}
	return count, file.Sync()
}

// locate returns the position of a file's first block. Unlike FIEMAP, FIBMAP first moves journalled data (data=journal) there.
func locate(file *os.File) (int64, error) {
	var block int32
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, file.Fd(), fibmap, uintptr(unsafe.Pointer(&block))); errno != 0 {
		return 0, fmt.Errorf("locating %s on the device: %w", FileName, errno)
	}
	if block <= 0 {
		return 0, fmt.Errorf("%s shares its block with a copy: delete it", FileName)
	}
	var fs unix.Statfs_t
	err := unix.Fstatfs(int(file.Fd()), &fs)
	return int64(block) * fs.Bsize, err
}

// directory opens lost+found, where applications do not look, or else the root. It fails with io.EOF if the root is empty, because
// some applications initialise only an empty directory.
func directory(mountPath string, device uint64) (*os.File, error) {
	root, err := open(unix.AT_FDCWD, mountPath, device, unix.S_IFDIR, os.O_RDONLY)
	if err != nil {
		return nil, err
	}
	if dir, err := open(int(root.Fd()), "lost+found", device, unix.S_IFDIR, os.O_RDONLY); err == nil {
		_ = root.Close()
		return dir, nil
	}
	if _, err := root.Readdirnames(1); err != nil {
		return nil, errors.Join(err, root.Close())
	}
	return root, nil
}

// open checks a file's device and type before it opens it, because tenants control the names in the file system.
func open(dir int, name string, device uint64, kind uint32, flags int) (*os.File, error) {
	fd, err := unix.Openat(dir, name, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("opening %s: %w", name, err)
	}
	defer func() { _ = unix.Close(fd) }()
	var st unix.Stat_t
	if err := unix.Fstat(fd, &st); err != nil {
		return nil, err
	}
	if st.Dev != device {
		return nil, fmt.Errorf("opening %s: %w", name, unix.EXDEV)
	}
	otherFile := kind == unix.S_IFREG && (st.Nlink != 1 || st.Size > blocks.Size)
	if otherFile || st.Mode&unix.S_IFMT != kind {
		return nil, fmt.Errorf("%s is a link, or was not created by Quorate: rename it", name)
	}
	return os.OpenFile("/proc/self/fd/"+strconv.Itoa(fd), flags, 0)
}
