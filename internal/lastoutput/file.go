package lastoutput

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"

	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

func endOfFile(path string) Mark {
	var end Mark
	if info, err := os.Lstat(path); err == nil {
		end.size = info.Size()
	}
	if info, err := os.Lstat(outlog.Older(path)); err == nil {
		end.rotated = info.ModTime()
	}
	return end
}

// readFile returns the end of a log. It begins in the older part if the log was rotated after the mark.
func readFile(path string, q Query) (string, error) {
	wanted := int64(q.Bytes) + 1
	now := endOfFile(path)
	rotated := !now.rotated.Equal(q.After.rotated) || now.size < q.After.size
	if !rotated {
		return readEnd(path, q.After.size, wanted)
	}
	newer, err := readEnd(path, 0, wanted)
	if err != nil {
		return "", err
	}
	older, err := readEnd(outlog.Older(path), 0, wanted-int64(len(newer)))
	return older + newer, err
}

// readEnd returns at most the last size bytes after an offset. It follows no link, and does not wait for a pipe.
func readEnd(path string, offset, size int64) (string, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	if !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s is not a regular file", path)
	}
	from := max(offset, info.Size()-size)
	raw, err := io.ReadAll(io.NewSectionReader(f, from, size))
	return string(raw), err
}
