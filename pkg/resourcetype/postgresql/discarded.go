package postgresql

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
)

const (
	// discardedDir, in the work directory, has the WAL that the last keptDiscards repairs have removed.
	discardedDir = "discarded"
	keptDiscards = 3
	// maxDiscarded is the most WAL that one repair may remove.
	maxDiscarded = 1 << 30
	// stampLayout sorts by time, and needs no quoting in a shell.
	stampLayout = "20060102T150405.000Z"
)

// segmentsAfter returns the files with WAL from a position on.
func (w *walFiles) segmentsAfter(fork timeline.LSN) []string {
	log := w.log(w.history.Timeline)
	return slices.DeleteFunc(w.segments(), func(name string) bool {
		start, _ := timeline.SegmentStart(name, uint64(w.segmentSize))
		unused := start > fork && !log.Written(start)
		return start < w.segmentStart(fork) || unused || name != w.history.SegmentAt(start, w.segmentSize)
	})
}

func (s *server) checkKeepable(fork timeline.LSN) error {
	w := s.openUsableWAL()
	if w == nil {
		return nil
	}
	defer w.close()
	if size := len(w.segmentsAfter(fork)) * int(w.segmentSize); size > maxDiscarded {
		return fmt.Errorf("it has %d MiB of WAL after %s, and Quorate sets at most %d MiB aside", size>>20, fork, maxDiscarded>>20)
	}
	return nil
}

// keepDiscarded durably copies the WAL after fork into the work directory, where pg_waldump can read it.
func (s *server) keepDiscarded(fork timeline.LSN) error {
	if fork == 0 {
		return nil
	}
	w := s.openUsableWAL()
	if w == nil {
		return nil
	}
	defer w.close()
	top := s.workPath(discardedDir)
	suffix := fmt.Sprintf("-timeline-%d-from-%s", w.history.Timeline, strings.ReplaceAll(fork.String(), "/", "_"))
	earlier, _ := os.ReadDir(top)
	if slices.ContainsFunc(earlier, func(e os.DirEntry) bool { return strings.HasSuffix(e.Name(), suffix) }) {
		return nil // an earlier attempt of the same repair
	}
	partial := top + ".new"
	if err := errors.Join(os.RemoveAll(partial), durable.MakeDir(top), os.Mkdir(partial, 0o700)); err != nil {
		return err
	}
	for _, name := range w.segmentsAfter(fork) {
		if err := w.copyTo(partial, name); err != nil {
			return errors.Join(err, os.RemoveAll(partial))
		}
	}
	if err := durable.SyncDir(partial); err != nil {
		return err
	}
	dir := filepath.Join(top, time.Now().UTC().Format(stampLayout)+suffix)
	if err := os.Rename(partial, dir); err != nil {
		return err
	}
	s.inst.Log.Info("Kept the WAL that the primary lacks", "directory", dir)
	for _, old := range earlier[:max(0, len(earlier)+1-keptDiscards)] {
		if err := os.RemoveAll(filepath.Join(top, old.Name())); err != nil {
			return err
		}
	}
	return durable.SyncDir(top)
}

func (w *walFiles) copyTo(dir, name string) error {
	from, err := w.root.OpenFile(name, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := os.OpenFile(filepath.Join(dir, name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(to, io.LimitReader(from, int64(w.segmentSize)))
	return errors.Join(err, to.Sync(), to.Close())
}
