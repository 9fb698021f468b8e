package postgresql

import (
	"errors"
	"io/fs"
	"path/filepath"
	"reflect"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/lineage"
	"github.com/quorate/quorate/internal/reservedfile"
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
	loading         sync.Once
	mu              sync.Mutex
	path            string
	saving          bool
	current, stored hostRecord
}

// load must precede the other methods.
func (l *ledger) load(s *server, stateDir string) {
	if stateDir == "" {
		return
	}
	l.loading.Do(func() {
		path, log := filepath.Join(stateDir, hostRecordFile), s.inst.Log
		loaded := make(chan struct{})
		go func() {
			defer close(loaded)
			var record hostRecord
			raw, err := reservedfile.Read(path)
			if err == nil {
				err = fileformat.Unmarshal(raw, hostRecordFormat, &record)
			}
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				log.Error(err, "Failed to read the record of the copy; relying on the other instances", "file", path)
			}
			l.mu.Lock()
			defer l.mu.Unlock()
			l.path, l.stored = path, record
			if l.current.DataDirectory == "" {
				l.current = record
			}
		}()
		select {
		case <-loaded:
		case <-time.After(queryTimeout):
		}
	})
}

func (l *ledger) read(s *server) hostRecord {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.current.DataDirectory != s.spec.DataDirectory {
		return hostRecord{}
	}
	return l.current
}

func (l *ledger) update(s *server, change func(*hostRecord)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.current.DataDirectory != s.spec.DataDirectory {
		l.current = hostRecord{DataDirectory: s.spec.DataDirectory}
	}
	change(&l.current)
	if l.path != "" && !l.saving && !reflect.DeepEqual(l.current, l.stored) {
		l.saving = true
		go l.save(s)
	}
}

// save writes until the file is current. After a failure, the next update tries again.
func (l *ledger) save(s *server) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for !reflect.DeepEqual(l.current, l.stored) {
		next, path := l.current, l.path
		l.mu.Unlock()
		raw, err := fileformat.Marshal(hostRecordFormat, next)
		if err == nil {
			err = reservedfile.WriteSync(path, raw)
		}
		l.mu.Lock()
		if err != nil {
			s.inst.Log.V(1).Info("Failed to save the record of the copy; retrying", "error", err)
			break
		}
		l.stored = next
	}
	l.saving = false
}
