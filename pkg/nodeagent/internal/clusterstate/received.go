package clusterstate

import (
	"time"

	"github.com/quorate/quorate/pkg/model"
)

// Received holds the last message of each peer. A message ages from its arrival, by this host's clock, so a peer's
// clock cannot make it look new. Received is not safe for concurrent use.
type Received[T any] map[model.NodeID]arrival[T]

type arrival[T any] struct {
	message T
	at      time.Duration
}

// Put replaces the peer's message. now is the time since boot.
func (r Received[T]) Put(from model.NodeID, message T, now time.Duration) {
	r[from] = arrival[T]{message: message, at: now}
}

// Get returns the peer's last message, and whether it arrived within maxAge.
func (r Received[T]) Get(from model.NodeID, now, maxAge time.Duration) (message T, current bool) {
	last, found := r[from]
	return last.message, found && now-last.at <= maxAge
}
