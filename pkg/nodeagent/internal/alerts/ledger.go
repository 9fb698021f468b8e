package alerts

import (
	"cmp"
	"hash/crc32"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/receiver"
)

const (
	// retention outlasts the daily reminder. A host that returns later has nothing old to announce.
	retention  = 48 * time.Hour
	maxEntries = 1000
	// startID names the entry that says since when a receiver exists. It is told of no earlier event.
	startID = "start"
)

// entry is the last that a receiver was told about one alert.
type entry struct {
	Alert  receiver.Alert `json:"alert"`
	SentAt time.Time      `json:"sentAt"`
	Node   string         `json:"node,omitempty"`
	Urgent bool           `json:"urgent,omitempty"`
	// Repeats counts how often the alert has come back soon after it had ended.
	Repeats int `json:"repeats,omitempty"`
	// Deferred are the recipients of a mail that have not got the entry yet, although others have.
	Deferred []string `json:"deferred,omitempty"`
}

// ledger has a receiver's entries by alert. The hosts exchange their ledgers, and the later entry wins, so any host can
// continue where another has stopped. A lost entry repeats a message or omits a recovery, but hides no alert.
type ledger map[string]entry

func (l ledger) merge(other ledger) {
	for id, e := range other {
		own, known := l[id]
		wins := e.SentAt.After(own.SentAt)
		if id == startID {
			wins = e.SentAt.Before(own.SentAt)
		}
		if !known || wins {
			l[id] = e
		}
	}
}

func (l ledger) prune(now time.Time) {
	maps.DeleteFunc(l, func(id string, e entry) bool {
		return id != startID && now.Sub(e.SentAt).Abs() > retention
	})
	if len(l) > maxEntries {
		maps.DeleteFunc(l, func(_ string, e entry) bool { return e.Alert.Status == receiver.Resolved })
	}
}

// digest is equal for equal ledgers.
func (l ledger) digest() (sum uint64) {
	for id, e := range l {
		sum += uint64(e.SentAt.UnixNano()) * uint64(crc32.ChecksumIEEE([]byte(id))|1)
	}
	return sum
}

func (l ledger) firing(id string) bool { return l[id].Alert.Status == receiver.Firing }

// alerts returns the entries in the order of a message.
func (l ledger) alerts() []receiver.Alert {
	rank := func(e entry) []int {
		return []int{
			slices.Index([]string{receiver.Firing, receiver.Event, receiver.Resolved}, e.Alert.Status),
			slices.Index([]bool{true, false}, e.Urgent), slices.Index(severities, e.Alert.Severity),
		}
	}
	var list []receiver.Alert
	for _, e := range slices.SortedFunc(maps.Values(l), func(a, b entry) int {
		return cmp.Or(slices.Compare(rank(a), rank(b)), cmp.Compare(a.Alert.Reason, b.Alert.Reason),
			cmp.Compare(a.Alert.Object, b.Alert.Object))
	}) {
		list = append(list, e.Alert)
	}
	return list
}
