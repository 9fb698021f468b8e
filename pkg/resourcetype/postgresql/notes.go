package postgresql

import (
	"errors"
	"io/fs"
	"sync"
	"sync/atomic"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/reservedfile"
	"github.com/quorate/quorate/pkg/internal/lineage"
)

const (
	notesFile   = "notes.json"
	notesFormat = 1
)

// notes are what the agent knows about the data beyond its files. They are in the work directory, so no backup includes them.
type notes struct {
	// Acknowledged is lineage.Copy.Acknowledged. A standby forgets it once it has caught up.
	Acknowledged lineage.Point `json:"acknowledged,omitzero"`
	// Unmanaged is true if someone else has run a writable server on the data, whose commits waited for no standby.
	Unmanaged bool `json:"unmanaged,omitempty"`
	// Archived is a point before which all complete segments and all history files are in the archive.
	Archived lineage.Point `json:"archived,omitzero"`
	// Restore is the id of the last restore that this node has applied.
	Restore string `json:"restore,omitempty"`
	// Damage says which rows the last verification has found to be lost.
	Damage string `json:"damage,omitempty"`
}

// forgetWrites is for data that has been replaced, or is known to be part of the primary's history.
func forgetWrites(n *notes) { n.Acknowledged, n.Unmanaged = lineage.Point{}, false }

// notebook holds the notes for all goroutines. It saves them in the background, because a slow disk must not delay a failover. Notes
// that a power cut has set back only prove less, and have more segments archived again.
type notebook struct {
	mu     sync.Mutex
	loaded bool
	value  durable.Behind[notes]
	// reached is how far the running server has replayed or flushed its WAL, or 0. It is not saved.
	reached atomic.Uint64
}

func (b *notebook) read(s *server) notes {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.loaded {
		b.value.Load(readEvidence[notes](s, s.workPath(notesFile), notesFormat))
		b.loaded = true
	}
	return b.value.Get()
}

// reload is for a work directory that may have been replaced with its volume.
func (b *notebook) reload() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.value.Saving() {
		b.loaded = false
	}
}

func (b *notebook) update(s *server, change func(*notes)) {
	b.read(s)
	b.value.Update(change, func(n notes) error {
		if err := s.checkPath(); err != nil {
			return err
		}
		return writeEvidence(s, s.workPath(notesFile), notesFormat, n)
	})
}

// readEvidence logs its error, because a record that is missing only proves less.
func readEvidence[T notes | hostRecord](s *server, path string, format int) (record T) {
	raw, err := reservedfile.Read(path)
	if err == nil {
		err = fileformat.Unmarshal(raw, format, &record)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.inst.Log.Error(err, "Failed to read the notes about the data; relying on the other instances", "file", path)
	}
	return record
}

func writeEvidence[T notes | hostRecord](s *server, path string, format int, record T) error {
	raw, err := fileformat.Marshal(format, record)
	if err == nil {
		err = reservedfile.WriteSync(path, raw)
	}
	if err != nil {
		s.inst.Log.V(1).Info("Failed to save the notes about the data; retrying", "file", path, "error", err)
	}
	return err
}
