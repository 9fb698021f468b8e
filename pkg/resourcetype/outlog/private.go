//go:build linux

package outlog

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/resourcetype"
)

const (
	privateDir    = "private-output"
	privateSuffix = ".raw"
)

// Private is the path of a file that takes output with secrets in it, until its owner has filtered the output into the log.
//
// The file is never truncated, because a reader could then not tell whether it begins in the middle of a secret. Output is
// discarded by punching a hole, which reads as NUL bytes. A line that has lost a part therefore contains a NUL.
type Private string

// PrivateOf returns an instance's file: private-output/NAMESPACE.NAME.UID.raw in its RunDir.
func PrivateOf(inst *resourcetype.Instance) Private {
	base := strings.TrimSuffix(filepath.Base(Path(inst)), logSuffix)
	return Private(filepath.Join(inst.RunDir, privateDir, base+"."+filepath.Base(inst.Resource.UID)+privateSuffix))
}

// logOf returns the name of the log that a private file belongs to. UIDs have no dots.
func logOf(file string) (log string, private bool) {
	base, private := strings.CutSuffix(file, privateSuffix)
	return strings.TrimSuffix(base, filepath.Ext(base)) + logSuffix, private
}

// Open opens the file for appending, and creates it if necessary.
func (p Private) Open() (*os.File, error) {
	if err := os.MkdirAll(filepath.Dir(string(p)), 0o700); err != nil {
		return nil, fmt.Errorf("creating the directory for the application's output: %w", err)
	}
	return os.OpenFile(string(p), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
}

// Drain removes all finished lines from the file, and returns at most the last Max bytes of them. Lines with a NUL are incomplete.
func (p Private) Drain() ([]byte, error) {
	f, err := os.OpenFile(string(p), os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	from, err := f.Seek(0, unix.SEEK_DATA)
	if errors.Is(err, unix.ENXIO) { // the file is empty
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	from = max(from, sizeOf(string(p))-Max)
	raw, err := io.ReadAll(io.NewSectionReader(f, from, Max))
	last := bytes.LastIndexByte(raw, '\n')
	if err != nil || last < 0 {
		return nil, err
	}
	// The last newline stays, and shows that the next line is whole.
	if err := punch(f, from+int64(last)); err != nil {
		return nil, err
	}
	if raw = raw[:last+1]; from > 0 {
		return append([]byte{0}, raw...), nil
	}
	return raw, nil
}

// discard frees all but the last keep bytes.
func (p Private) discard(keep int64) error {
	f, err := os.OpenFile(string(p), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(punch(f, sizeOf(string(p))-keep), f.Close())
}

// used returns the space that the file takes. Its size includes the hole.
func (p Private) used() int64 {
	const blockSize = 512 // the unit of st_blocks
	var stat unix.Stat_t
	if unix.Stat(string(p), &stat) != nil {
		return 0
	}
	return stat.Blocks * blockSize
}

// punch frees the first n bytes of a file.
func punch(f *os.File, n int64) error {
	if n <= 0 {
		return nil
	}
	if err := unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, 0, n); err != nil {
		return fmt.Errorf("punching a hole in %s: %w", f.Name(), err)
	}
	return nil
}
