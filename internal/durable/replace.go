package durable

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/outside"
)

// Replace replaces a file atomically. When it returns nil, the content and the name are on disk. The directory must exist. The file
// gets exactly perm, whatever the umask. A symbolic link at path is replaced, not followed.
func Replace(path string, content []byte, perm fs.FileMode) error {
	if err := replace(path, content, perm, (*os.File).Sync); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(path))
}

// ReplaceFrom is Replace for content that is too large to hold in memory.
func ReplaceFrom(path string, content io.Reader, perm fs.FileMode) error {
	fill := func(f *os.File) error {
		_, err := io.Copy(f, content)
		return errors.Join(err, f.Sync())
	}
	if err := replace(path, nil, perm, fill); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(path))
}

// ReplaceVolatile is Replace without fsync, for files that are useless after a reboot.
func ReplaceVolatile(path string, content []byte, perm fs.FileMode) error {
	return replace(path, content, perm, func(*os.File) error { return nil })
}

// ReplaceVolatileFor is ReplaceVolatile for a file that belongs to the user uid.
func ReplaceVolatileFor(uid int, path string, content []byte, perm fs.FileMode) error {
	return replace(path, content, perm, func(f *os.File) error { return f.Chown(uid, -1) })
}

func replace(path string, content []byte, perm fs.FileMode, finish func(*os.File) error) error {
	return outside.Change("replace", path, func() error { return writeAndRename(path, content, perm, finish) })
}

// writeAndRename calls finish on the complete temporary file. That file's name is hidden and has no extension, so a reader
// that lists the directory can tell it from real files, also if a crash leaves it behind.
func writeAndRename(path string, content []byte, perm fs.FileMode, finish func(*os.File) error) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".new-")
	if err != nil {
		return fmt.Errorf("writing %s: %w", path, err)
	}
	_, err = f.Write(content)
	if err == nil && perm != 0o600 { // CreateTemp's mode; some network file systems refuse chmod
		err = f.Chmod(perm)
	}
	if err == nil {
		err = finish(f)
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		_ = os.Remove(f.Name())
		return fmt.Errorf("writing %s: %w", path, err)
	}
	return nil
}

// JSON describes files that hold a T with a format version (package fileformat). Only their owner can read them.
type JSON[T any] struct {
	// Format is the version that Write stores, and the newest that Read accepts.
	Format int
	// Volatile files are written without fsync.
	Volatile bool
}

// Read decodes a file. After an error it returns the zero T; the error wraps fs.ErrNotExist or fileformat.ErrNewer where they apply.
func (j JSON[T]) Read(path string) (T, error) {
	var v, zero T
	raw, err := outside.ReadFile(path)
	if err != nil {
		return zero, err
	}
	if err := fileformat.Unmarshal(raw, j.Format, &v); err != nil {
		return zero, fmt.Errorf("reading %s: %w", path, err)
	}
	return v, nil
}

// Write replaces a file atomically.
func (j JSON[T]) Write(path string, v T) error {
	raw, err := fileformat.Marshal(j.Format, v)
	if err != nil {
		return fmt.Errorf("encoding %s: %w", path, err)
	}
	if j.Volatile {
		return ReplaceVolatile(path, raw, 0o600)
	}
	return Replace(path, raw, 0o600)
}
