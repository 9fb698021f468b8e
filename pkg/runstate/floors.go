package runstate

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/pkg/model"
)

// floors is a log of lines "UID EPOCH CRC": with a thousand groups that fail over at once, one file with one fsync for all is the
// difference between milliseconds and seconds.
type floors struct {
	path string

	mu    sync.Mutex
	byUID map[string]model.Epoch
	// pending are lines that are not yet in the file.
	pending strings.Builder
	// rewrite makes the next write replace the file. That bounds the log, and drops a line torn by a crash or a failed write.
	rewrite bool
	// flushed is closed when the running flush ends; nil when none runs.
	flushed chan struct{}
	// err is the failure of the last write, which is being retried. refused are the groups whose epochs rose since.
	err     error
	refused map[string]bool
	closed  bool
}

const (
	floorsFormat = 1
	flushDelay   = 2 * time.Millisecond
	flushRetry   = time.Second
)

var errFloorsClosed = errors.New("the store of group epochs is closed")

// openFloors only reads, so that an agent can restart and adopt its groups on a disk that takes no writes.
func openFloors(dir string) (*floors, error) {
	path := filepath.Join(dir, "epochs")
	raw, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("reading the groups' epochs: %w", err)
	}
	if err := fileformat.CheckHeader(raw, floorsFormat); err != nil {
		return nil, fmt.Errorf("reading %s: %w", path, err)
	}
	return &floors{path: path, byUID: parseFloors(raw), rewrite: true, refused: map[string]bool{}}, nil
}

func floorLine(uid string, epoch model.Epoch) string {
	body := uid + " " + strconv.FormatUint(uint64(epoch), 10)
	return fmt.Sprintf("%s %08x\n", body, crc32.ChecksumIEEE([]byte(body)))
}

// parseFloors keeps the highest epoch of each whole line and skips what is torn or garbled: too low a floor is caught by the
// disk's own epoch and by the assignment's.
func parseFloors(raw []byte) map[string]model.Epoch {
	byUID := map[string]model.Epoch{}
	for line := range strings.Lines(string(raw)) {
		fields := strings.Fields(line)
		if len(fields) != 3 {
			continue
		}
		epoch, err := strconv.ParseUint(fields[1], 10, 32)
		if err != nil || model.Epoch(epoch) > model.MaxEpoch || floorLine(fields[0], model.Epoch(epoch)) != line {
			continue
		}
		byUID[fields[0]] = max(byUID[fields[0]], model.Epoch(epoch))
	}
	return byUID
}

func (f *floors) get(uid string) model.Epoch {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.byUID[uid]
}

func (f *floors) raise(uid string, epoch model.Epoch) error {
	if !validUID(uid) || strings.ContainsAny(uid, " \n\t\r\v\f") {
		return fmt.Errorf("cannot store an epoch for the invalid group uid %q", uid)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.byUID[uid] < epoch {
		f.byUID[uid] = epoch
		f.pending.WriteString(floorLine(uid, epoch))
		if f.err == nil {
			f.startFlush()
		} else {
			f.refused[uid] = true
		}
	}
	switch {
	case f.closed:
		return errFloorsClosed
	case f.refused[uid]:
		return f.err
	}
	return nil // a group that already runs at this epoch is not affected by a later failure
}

// startFlush needs the lock.
func (f *floors) startFlush() {
	if f.flushed == nil && !f.closed {
		f.flushed = make(chan struct{})
		go f.flush()
	}
}

// flush makes all lines durable that are appended while it waits and writes. Who appends never waits for the disk: a write to a
// file that is being synced does.
func (f *floors) flush() {
	time.Sleep(flushDelay)
	f.mu.Lock()
	defer f.mu.Unlock()
	var err error
	for err == nil && (f.pending.Len() > 0 || f.rewrite) {
		text, write := f.pending.String(), f.appendLines
		if f.rewrite {
			text, write = f.content(), f.replace
		}
		f.pending.Reset()
		f.mu.Unlock()
		err = write(text)
		f.mu.Lock()
		f.rewrite = err != nil
	}
	f.finishFlush(err)
}

func (f *floors) finishFlush(err error) {
	close(f.flushed)
	f.flushed, f.err = nil, nil
	if err == nil {
		clear(f.refused)
		return
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		err = errno // without the name of the temporary file, which changes with each retry
	}
	f.err = fmt.Errorf("writing the groups' epochs to %s: %w", f.path, err)
	time.AfterFunc(flushRetry, func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.startFlush()
	})
}

func (f *floors) content() string {
	var text strings.Builder
	text.WriteString(fileformat.Header(floorsFormat))
	for _, uid := range slices.Sorted(maps.Keys(f.byUID)) {
		text.WriteString(floorLine(uid, f.byUID[uid]))
	}
	return text.String()
}

func (f *floors) replace(text string) error {
	if err := os.MkdirAll(filepath.Dir(f.path), 0o700); err != nil {
		return err
	}
	return durable.Replace(f.path, []byte(text), 0o600)
}

func (f *floors) appendLines(text string) error {
	file, err := os.OpenFile(f.path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	if _, err = file.WriteString(text); err == nil {
		err = file.Sync()
	}
	return errors.Join(err, file.Close())
}

func (f *floors) sync() error {
	f.mu.Lock()
	flushed, closed := f.flushed, f.closed
	f.mu.Unlock()
	if flushed != nil {
		<-flushed
	}
	if closed {
		return errFloorsClosed
	}
	return f.failure()
}

func (f *floors) failure() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.err
}

func (f *floors) close() error {
	err := f.sync()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.closed = true
	return err
}

// FloorsError returns why the epochs cannot be written, or nil. It does not wait for the disk. Failed writes are retried.
func (s *Store) FloorsError() error {
	if s.floors == nil {
		return nil
	}
	return s.floors.failure()
}
