// Package clusterstate holds what this host knows about its cluster: the objects, and the reports of the other hosts.
//
// Information flows one way. The API connection, the journal, the membership loop and the peers feed the Store. The
// components read from it, and subscribe to its changes. Only the Store decides which copy of the objects applies and
// whether a peer's report is current, so that no component takes old information for a fact.
package clusterstate

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/assignment"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// API gives access to the API server's objects. The connection implements it, and so does the Store.
type API interface {
	// Reader returns the cache, or nil before it was first filled.
	Reader() *apicache.Reader
	Reachable() bool
}

// Config holds every input of a Store.
type Config struct {
	Cluster string
	// Now returns the time since boot. Every age is measured on it, so the wall clock of no host matters.
	Now      func() time.Duration
	Snapshot func() *state.Snapshot
	// Settings returns the settings in use, or nil before the node has enrolled.
	Settings func() *state.Settings
	API      API
	// Server serves the direct reads of those who read the stored copy.
	Server apicache.Server
}

// Store is safe for concurrent use. It starts no goroutine, so a simulation can run it.
type Store struct {
	// Gate holds the journal's choice between its own assignments and those of the API server.
	Gate assignment.Gate

	cfg     Config
	started time.Duration
	stored  atomic.Pointer[storedCopy]

	mu sync.Mutex
	// reads is this host's access to the API server, and access that of the peers.
	reads   streak
	access  map[model.NodeID]peerAccess
	relayed Received[*v1alpha1.AgentStatus]

	// subscribing serialises Subscribe. Notifications read the list without a lock.
	subscribing   sync.Mutex
	subscriptions atomic.Pointer[[]Subscription]
}

// New returns a store without subscriptions. It calls only cfg.Now.
func New(cfg Config) *Store {
	s := &Store{cfg: cfg, started: cfg.Now(), relayed: Received[*v1alpha1.AgentStatus]{}}
	s.stored.Store(&storedCopy{})
	s.subscriptions.Store(new([]Subscription))
	return s
}
