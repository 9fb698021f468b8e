package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/typespec/sharedisk"
)

// LostError reports a path that has been in use and is missing.
type LostError struct {
	// Path was asked for. Missing is Path or its first missing parent, and Record is the record of Missing.
	// Record is empty if deleting it would not help.
	Path, Missing, Record string
}

func (e *LostError) Error() string {
	what := e.Path
	if e.Missing != e.Path {
		what = fmt.Sprintf("%s, a parent of %s,", e.Missing, e.Path)
	}
	remedy := "create " + e.Path
	if e.Record != "" {
		remedy = "delete the directory " + e.Record
	}
	return fmt.Sprintf("%s existed before and is now missing: restore it, or %s to start empty", what, remedy)
}

// IsLost reports whether err is or wraps a *LostError.
func IsLost(err error) bool { return errors.As(err, new(*LostError)) }

func recordOf(path string) string { return sharedisk.RecordsDir + "/" + path }

// Record durably notes that a file or directory has been in use. It writes nothing if that is known.
func (r Root) Record(path string) error {
	if len(components(path)) == 0 {
		return nil
	}
	dir, _, err := r.create(recordOf(path), 0o700)
	if errors.Is(err, unix.EROFS) {
		return nil // no empty replacement can be created there either
	}
	if err != nil {
		return fmt.Errorf("recording that %s is in use: %w", r.absolute(path), err)
	}
	return dir.Close()
}

// Recorded reports whether path has a record, and when that was last changed.
func (r Root) Recorded(path string) (changed time.Time, found bool, err error) {
	info, err := r.stat(recordOf(path))
	if errors.Is(err, fs.ErrNotExist) {
		return time.Time{}, false, nil
	}
	if err != nil {
		return time.Time{}, false, err
	}
	return info.ModTime(), true, nil
}

// Exists reports whether a file or directory exists. It returns a *LostError if the first missing part of path has a record.
func (r Root) Exists(path string) (bool, error) {
	part := ""
	for _, name := range components(path) {
		part = filepath.Join(part, name)
		// The record is read first. Otherwise, a directory that another resource is just creating could appear to be lost.
		_, recorded, recordErr := r.Recorded(part)
		switch _, err := r.stat(part); {
		case err == nil:
		case !errors.Is(err, fs.ErrNotExist):
			return false, err
		case recorded:
			return false, &LostError{Path: r.absolute(path), Missing: r.absolute(part), Record: r.absolute(recordOf(part))}
		default:
			return false, recordErr
		}
	}
	return true, nil
}

// Require returns a *LostError unless path exists. It is for a path that the caller knows to have been in use, and
// whose record may have been lost together with it.
func (r Root) Require(path string) error {
	exists, err := r.Exists(path)
	if lost, ok := errors.AsType[*LostError](err); ok {
		return &LostError{Path: lost.Path, Missing: lost.Missing}
	}
	if err != nil || exists {
		return err
	}
	return &LostError{Path: r.absolute(path), Missing: r.absolute(path)}
}

func (r Root) stat(path string) (fs.FileInfo, error) {
	parent, err := r.Open(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	defer func() { _ = parent.Close() }()
	file, err := r.openAt(parent, filepath.Base(path), unix.O_PATH)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	return file.Stat()
}
