// Package durable replaces files atomically, makes changes survive a power cut, and locks files and directories.
package durable

import (
	"errors"
	"os"
	"path/filepath"
)

// MakeDir creates a directory that only its owner can read, with its parents.
func MakeDir(dir string) error {
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	if err := errors.Join(MakeDir(filepath.Dir(dir)), os.MkdirAll(dir, 0o700)); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(dir))
}
