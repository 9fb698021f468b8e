// Package reservedfile replaces small JSON files atomically, even when the file system has no free blocks or inodes.
//
// Each file has a sibling, NAME.spare, whose space is allocated already. A write overwrites the spare in place and exchanges the
// two names. The files never shrink: shorter content is padded with spaces. Copy-on-write file systems need free space to
// overwrite, so there the write can still fail.
package reservedfile

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/durable"
)

const (
	spareSuffix = ".spare"
	// minReserve is the least space allocated for a file. A larger file gets twice its size.
	minReserve = 8 << 10
)

// Read is os.ReadFile without the update of the access time, which can wait for the journal of a slow disk.
func Read(path string) ([]byte, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_NOATIME, 0)
	if errors.Is(err, unix.EPERM) { // the file has another owner
		return os.ReadFile(path)
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(f)
}

// Write replaces the file without syncing it. Writes to one path must not overlap.
func Write(path string, content []byte) error { return replace(path, content, false) }

// WriteSync is Write, and returns once the content would survive a power cut.
func WriteSync(path string, content []byte) error {
	// If an earlier write ended before its exchange was synced, the spare is still the current file on disk.
	if err := durable.SyncDir(filepath.Dir(path)); err != nil {
		return err
	}
	if err := replace(path, content, true); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(path))
}

// Remove removes the file and its spare. A missing file is not an error.
func Remove(path string) error {
	for _, name := range []string{path + spareSuffix, path} {
		if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

func replace(path string, content []byte, sync bool) error {
	spare := path + spareSuffix
	if err := overwrite(spare, content, sync); err != nil {
		return err
	}
	if unix.Renameat2(unix.AT_FDCWD, spare, unix.AT_FDCWD, path, unix.RENAME_EXCHANGE) == nil {
		return nil
	}
	// This is the first write, or the file system cannot exchange names.
	if err := os.Rename(spare, path); err != nil {
		return err
	}
	_ = overwrite(spare, content, false) // the content is in place; the next write reports a spare that cannot be created
	return nil
}

func overwrite(path string, content []byte, sync bool) (err error) {
	// O_NONBLOCK means nothing for a regular file, but saves package os four system calls at each heartbeat.
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|unix.O_NONBLOCK, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	var stat unix.Stat_t
	if err := unix.Fstat(int(f.Fd()), &stat); err != nil {
		return &fs.PathError{Op: "stat", Path: path, Err: err}
	}
	if reserve := int64(max(minReserve, 2*len(content))); stat.Blocks*512 < reserve {
		_ = unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_KEEP_SIZE, 0, reserve) // the content may fit without it
	}
	if _, err := f.Write(content); err != nil {
		return err
	}
	if padding := int(stat.Size) - len(content); padding > 0 {
		if _, err := f.Write(bytes.Repeat([]byte{' '}, padding)); err != nil {
			return err
		}
	}
	if sync {
		return f.Sync()
	}
	return nil
}
