package outlog

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/pkg/resourcetype"
)

const (
	// Max is how large a log may grow, in bytes; one older part of the same size is kept.
	Max = 4 << 20
	// tail is how much of the log goes into an error message.
	tail = 400

	logsDir     = "logs"
	logSuffix   = ".log"
	olderSuffix = ".1"
)

// Path is the file that has the output of an instance's processes: logs/NAMESPACE.NAME.log in its RunDir.
func Path(inst *resourcetype.Instance) string {
	return filepath.Join(inst.RunDir, logsDir, filepath.Base(inst.Resource.Namespace)+"."+filepath.Base(inst.Resource.Name)+logSuffix)
}

// Older is the file that has what was last rotated out of a log.
func Older(path string) string { return path + olderSuffix }

// Open opens a log for appending, and makes it if need be.
func Open(path string) (*os.File, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, fmt.Errorf("creating the directory of the application's log: %w", err)
	}
	if err := Bound(path); err != nil {
		return nil, err
	}
	// Appending keeps the process's own position right when the file is cut.
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, fmt.Errorf("opening the application's log: %w", err)
	}
	return f, nil
}

// Append adds what a tool has printed to an instance's log, below a line with the time and the command. Lost output fails no operation.
func Append(inst *resourcetype.Instance, command, output string) {
	f, err := Open(Path(inst))
	if err == nil {
		_, err = fmt.Fprintf(f, "%s %s\n%s\n", time.Now().UTC().Format(time.RFC3339), command, strings.TrimSuffix(output, "\n"))
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		inst.Log.Info("Failed to add a tool's output to the resource's log", "command", command, "reason", err.Error())
	}
}

// Bound moves what is in a log that is too large to a second file. The process has the file open, so it is copied and cut; what
// is written in between is lost.
func Bound(path string) error {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && info.Size() < Max {
		return nil
	}
	if err != nil {
		return fmt.Errorf("inspecting the application's log: %w", err)
	}
	return rotate(path, Max)
}

// rotating keeps a health check and the Limiter from cutting one log at the same time.
var rotating sync.Mutex

// rotate empties a log and leaves the last keep bytes of output in its older part. It cuts first, because the file system may be full.
func rotate(path string, keep int64) error {
	rotating.Lock()
	defer rotating.Unlock()
	last, err := readTail(path, keep)
	if err != nil {
		return fmt.Errorf("reading the application's log: %w", err)
	}
	if err := os.Truncate(path, 0); err != nil {
		return fmt.Errorf("truncating the application's log: %w", err)
	}
	if older, _ := readTail(path+olderSuffix, keep-int64(len(last))); len(older) > 0 {
		last = append(older, last...)
	}
	if os.WriteFile(path+olderSuffix, last, 0o600) != nil {
		_ = os.Remove(path + olderSuffix) // old output is not worth the last free space, or a failed health check
	}
	return nil
}

func readTail(path string, size int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	from := max(0, info.Size()-size)
	return io.ReadAll(io.NewSectionReader(f, from, info.Size()-from))
}

// Last is the end of an instance's log, as the end of an error message; empty when there is none.
func Last(inst *resourcetype.Instance) string {
	raw, err := readTail(Path(inst), tail)
	if err == nil && len(raw) == 0 { // it has just been cut
		raw, err = readTail(Path(inst)+olderSuffix, tail)
	}
	text := strings.TrimSpace(strings.ToValidUTF8(string(raw), "?"))
	if err != nil || text == "" {
		return ""
	}
	return "; its output ends with: " + text
}
