//go:build unix

package durable

import (
	"errors"
	"os"
	"syscall"

	"github.com/quorate/quorate/internal/outside"
)

// SyncDir writes a directory's entries to disk.
func SyncDir(path string) error {
	return outside.Change("sync", path, func() error { return syncDir(path) })
}

func syncDir(path string) error {
	dir, err := os.OpenFile(path, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	if err = dir.Sync(); errors.Is(err, syscall.EINVAL) {
		err = nil // the file system has no such operation, like some network file systems
	}
	return errors.Join(err, dir.Close())
}
