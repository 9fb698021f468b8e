// Package kept sets data aside before a repair replaces it, so that an operator can undo the repair
// (docs/how-to/kept-data.md).
package kept

import "time"

const (
	// Retention is how long an entry stays after its replacement has been verified.
	Retention = 7 * 24 * time.Hour
	// ShortRetention applies instead while the file system is short of space.
	ShortRetention = 24 * time.Hour
)

// Request says what to set aside.
type Request struct {
	// Paths are absolute paths of files or directories. Those that do not exist are left out.
	Paths []string
	// Reason tells the operator which repair replaced the data.
	Reason string
	// Key identifies one repair, so that its retries share an entry. It must change when the data has changed.
	Key string
	// Successor identifies the data that takes its place, for a command that undoes exactly this replacement.
	Successor string
	// Hold keeps the entry until an operator discards it.
	Hold bool
	// Beside makes Copy store each path on its own file system, as Move does.
	Beside bool
}

// State is how far an entry has come.
type State string

// States of an entry.
const (
	// Complete entries have all their items.
	Complete State = "Complete"
	// Moving entries were interrupted. Each item is either kept or still at its original path.
	Moving State = "Moving"
	// Unreadable entries have a damaged record, or one of a newer version. They never expire.
	Unreadable State = "Unreadable"
	// disposable entries are an unfinished copy, whose original is intact, or an unfinished deletion.
	disposable State = "Disposable"
)

// Entry is the data that one repair has replaced.
type Entry struct {
	ID      string    `json:"id"`
	State   State     `json:"state"`
	Owner   string    `json:"owner"`
	Reason  string    `json:"reason"`
	Key     string    `json:"key,omitempty"`
	Hold    bool      `json:"hold,omitempty"`
	Created time.Time `json:"created"`
	// Successor is that of the Request. Releases before v0.5.0 did not store it.
	Successor string `json:"successor,omitempty"`
	// Confirmed is when the replacement was verified.
	Confirmed time.Time `json:"confirmed,omitzero"`
	// Bytes is the size of the files. Entries may share disk space.
	Bytes    int64     `json:"bytes"`
	Items    []Item    `json:"items,omitempty"`
	External *External `json:"external,omitempty"`
}

// Item is one kept file or directory.
type Item struct {
	// Path is where the data was, and Location is where it is kept.
	Path     string `json:"path"`
	Location string `json:"location"`
}

// External is kept data that is not a file, such as a snapshot of a volume.
type External struct {
	Location string `json:"location"`
	// Restore and Discard are programs with their arguments. Discard must succeed if the data is already gone.
	Restore []string `json:"restore"`
	Discard []string `json:"discard"`
}

// Expires reports whether the entry will be deleted without an operator's request.
//
// Neither age nor later entries end an unconfirmed entry: it may be the last good copy, however many repairs follow.
func (e Entry) Expires() bool {
	return e.State != Unreadable && !e.Hold && !e.Confirmed.IsZero()
}

func (e Entry) expired(now time.Time, retention time.Duration) bool {
	return e.Expires() && now.Sub(e.Confirmed) >= retention
}
