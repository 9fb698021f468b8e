package server

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/fileformat"
)

// An object's file has a header line, the content, and a checksum that also serves as the entity tag.
//
// The checksum covers the file's origin: its inode number and creation time. Each write creates a new file, and backup programs
// cannot set either value. A file that was restored from a copy therefore counts as corrupt, and cannot bring back an old vote (R8l).

const objectFormat = 1

// errInvalid says that a file is not as the server wrote it.
var errInvalid = errors.New("the file is corrupt, or was restored from a copy")

// origin distinguishes a file from its copies. The creation time is zero on a file system that does not record it.
func origin(f *os.File) (string, error) {
	var s unix.Statx_t
	if err := unix.Statx(int(f.Fd()), "", unix.AT_EMPTY_PATH, unix.STATX_INO|unix.STATX_BTIME, &s); err != nil {
		return "", fmt.Errorf("statx %s: %w", f.Name(), err)
	}
	return fmt.Sprintf("%d %d.%09d\n", s.Ino, s.Btime.Sec, s.Btime.Nsec), nil
}

// stream copies with a small buffer, so that memory does not depend on the size of objects.
func stream(to io.Writer, from ...io.Reader) error {
	// The wrappers hide ReadFrom and WriteTo, which allocate larger buffers.
	_, err := io.CopyBuffer(struct{ io.Writer }{to}, struct{ io.Reader }{io.MultiReader(from...)}, make([]byte, 4<<10))
	return err
}

func encode(file io.Writer, origin string, content io.Reader) error {
	sum := sha256.New()
	sum.Write([]byte(origin))
	if err := stream(io.MultiWriter(file, sum), strings.NewReader(fileformat.Header(objectFormat)), content); err != nil {
		return err
	}
	_, err := file.Write(sum.Sum(nil))
	return err
}

// decode verifies a file, and returns its content and entity tag.
func decode(file io.ReaderAt, size int64, origin string) (content *io.SectionReader, etag string, err error) {
	header, stored := make([]byte, len(fileformat.Header(objectFormat))), make([]byte, sha256.Size)
	start, end := int64(len(header)), size-sha256.Size
	if end < start {
		return nil, "", errInvalid
	}
	if _, err := file.ReadAt(header, 0); err != nil {
		return nil, "", err
	}
	if err := fileformat.CheckHeader(header, objectFormat); err != nil {
		return nil, "", err
	}
	if _, err := file.ReadAt(stored, end); err != nil {
		return nil, "", err
	}
	sum := sha256.New()
	if err := stream(sum, strings.NewReader(origin), io.NewSectionReader(file, 0, end)); err != nil {
		return nil, "", err
	}
	if !bytes.Equal(sum.Sum(nil), stored) {
		return nil, "", errInvalid
	}
	return io.NewSectionReader(file, start, end-start), fmt.Sprintf(`"%x"`, stored), nil
}

// object is an open, verified file.
type object struct {
	io.Closer
	content *io.SectionReader
	etag    string
}

func openObject(path string) (_ object, err error) {
	f, err := os.Open(path)
	if err != nil {
		return object{}, err
	}
	defer func() {
		if err != nil {
			f.Close()
		}
	}()
	info, err := f.Stat()
	if err != nil {
		return object{}, err
	}
	from, err := origin(f)
	if err != nil {
		return object{}, err
	}
	content, etag, err := decode(f, info.Size(), from)
	return object{Closer: f, content: content, etag: etag}, err
}
