package postgresql

import (
	"context"
	"errors"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/pkg/internal/lineage"
)

const (
	hostRecordFile   = "copy.json"
	hostRecordFormat = 1
)

// hostRecord is what the host expects of its copy. Unlike the notes it is in the state directory, so it shows that
// the data's volume is missing or has returned to a snapshot.
type hostRecord struct {
	DataDirectory string   `json:"dataDirectory"`
	Volumes       []volume `json:"volumes,omitempty"`
	// Stored is WAL of the database SystemID that the copy has had on its disk, and Standby was its role then.
	SystemID string        `json:"systemID,omitempty"`
	Stored   lineage.Point `json:"stored,omitzero"`
	Standby  bool          `json:"standby,omitempty"`
}

func forgetStored(r *hostRecord) { r.Stored, r.Standby = lineage.Point{}, false }

// ledger holds the hostRecord for all goroutines. Its I/O runs in the background, because the state directory may
// hang. A record that is lost or old only proves less.
type ledger struct {
	loading sync.Once
	// path is set once the file has been read.
	path  atomic.Pointer[string]
	value durable.Behind[hostRecord]
}

// load must precede the other methods.
func (l *ledger) load(s *server, stateDir string) {
	if stateDir == "" {
		return
	}
	l.loading.Do(func() {
		path := filepath.Join(stateDir, hostRecordFile)
		loaded := make(chan struct{})
		go func() {
			defer close(loaded)
			record := readEvidence[hostRecord](s, path, hostRecordFormat)
			if l.value.Get().DataDirectory == "" {
				l.value.Load(record)
			}
			l.path.Store(&path)
		}()
		select {
		case <-loaded:
		case <-time.After(queryTimeout):
		}
	})
}

func (l *ledger) read(s *server) hostRecord {
	if record := l.value.Get(); record.DataDirectory == s.spec.DataDirectory {
		return record
	}
	return hostRecord{}
}

func (l *ledger) update(s *server, change func(*hostRecord)) {
	write := func(r hostRecord) error {
		path := l.path.Load()
		if path == nil {
			return errors.New("the record has not been read yet")
		}
		return writeEvidence(s, *path, hostRecordFormat, r)
	}
	l.value.Update(func(r *hostRecord) {
		if r.DataDirectory != s.spec.DataDirectory {
			*r = hostRecord{DataDirectory: s.spec.DataDirectory}
		}
		change(r)
	}, write)
}

// awaitSaved waits until the background write has ended, but not for a state directory that hangs.
func (l *ledger) awaitSaved(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()

	_ = await(ctx, func() (bool, error) { return !l.value.Saving(), nil }) // until a restart, the value in memory counts
}
