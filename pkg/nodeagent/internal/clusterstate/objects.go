package clusterstate

import (
	"errors"
	"sync"
	"time"

	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

// The objects have three sources: the API cache, the journal's copy while the hosts decide without the API server, and
// the copy in the state directory. Reader.FromJournal is true for both copies. Most components want Objects.

// storedCopyDelay is how long a new agent waits for the API server before it uses the stored copy, which may be old.
const storedCopyDelay = 5 * time.Second

// ErrNoCopy means that the host knows no objects of its cluster.
var ErrNoCopy = errors.New("this host has no copy of the cluster's state yet")

// storedCopy is the copy of the objects in the state directory.
type storedCopy struct {
	copy *replica.Copy
	// pending says that the copy contains decisions that the API server lacks.
	pending bool
	// reader builds its indexes at the first call, because most copies are never read.
	reader func() *apicache.Reader
}

// Objects returns the objects that this host acts on: the journal's copy while it uses one, and otherwise the API
// cache. It returns nil if neither describes this host's cluster.
func (s *Store) Objects() *apicache.Reader {
	if source := s.Gate.Current(); source.Pending && source.Journal != nil {
		return source.Journal
	}
	return s.ownCache()
}

// ObjectsOrStored is Objects for a component that must also work when the host starts without the API server.
func (s *Store) ObjectsOrStored() *apicache.Reader {
	if objects := s.Objects(); objects != nil || s.cfg.Now()-s.started < storedCopyDelay {
		return objects
	}
	if stored := s.stored.Load(); stored.copy != nil && stored.copy.Cluster != nil {
		return stored.reader()
	}
	return nil
}

// Confirmed returns the API cache if an object that it lacks can be taken for deleted, and otherwise nil.
func (s *Store) Confirmed() *apicache.Reader {
	if !s.Reachable() {
		return nil
	}
	return s.ownCache()
}

// Reader returns the API cache, even if it is outdated or describes another cluster. It is for the components that
// write to the API server, or that check the cluster's identity themselves. It is nil before the cache was filled.
func (s *Store) Reader() *apicache.Reader { return s.cfg.API.Reader() }

// Reachable reports whether this host reaches the API server now.
func (s *Store) Reachable() bool { return s.cfg.API.Reachable() }

// ownCache returns the API cache, or nil if it does not describe this host's cluster (O31).
func (s *Store) ownCache() *apicache.Reader {
	if cache := s.Reader(); cache != nil && cache.Describes(s.cfg.Settings()) {
		return cache
	}
	return nil
}

// List is Objects as sorted lists. A host that uses a journal never falls back on the API cache here, because the
// cache lacks the hosts' decisions: List returns ErrNoCopy until the journal has a copy.
func (s *Store) List() (*snapshot.Objects, error) {
	switch source := s.Gate.Current(); {
	case !source.Pending:
		return s.ListAPI()
	case source.Journal == nil:
		return nil, ErrNoCopy
	default:
		return apicache.Objects(source.Journal, s.cfg.Cluster)
	}
}

// ListAPI returns the content of the API cache. The result has no Cluster unless the cache describes this cluster.
func (s *Store) ListAPI() (*snapshot.Objects, error) {
	cache := s.ownCache()
	if cache == nil {
		return &snapshot.Objects{Name: s.cfg.Cluster}, nil
	}
	return apicache.Objects(cache, s.cfg.Cluster)
}

// Newest adds the journal's decisions to a result of ListAPI.
func (s *Store) Newest(api *snapshot.Objects) *snapshot.Objects {
	switch stored := s.stored.Load(); {
	case stored.copy == nil:
		return api
	case api.Cluster == nil:
		return stored.copy.Objects(s.cfg.Cluster)
	case stored.pending:
		return replica.Newest(stored.copy, replica.Of(api)).Objects(s.cfg.Cluster)
	}
	return api
}

// SetStored takes the copy in the state directory, or nil if there is none. Only the journal calls it. pending says
// that the copy contains decisions that the API server lacks.
func (s *Store) SetStored(objects *replica.Copy, pending bool) {
	if last := s.stored.Load(); last.copy == objects && last.pending == pending {
		return
	}
	reader := sync.OnceValue(func() *apicache.Reader {
		return apicache.NewCopyReader(objects.Objects(s.cfg.Cluster), s.cfg.Server)
	})
	s.stored.Store(&storedCopy{copy: objects, pending: pending, reader: reader})
}
