package assignment

import (
	"sync"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// Gate holds the current Source. The journal cannot replace it while the reconciler applies an assignment from it. The zero
// value selects the API server.
type Gate struct {
	mu      sync.RWMutex
	current *Source
	// missed says that somebody has come while it was shut.
	missMu sync.Mutex
	missed bool
}

// apiSource is the source of a node whose journal has not chosen one yet.
var apiSource = &Source{UseAPI: true}

// Current returns the current source.
func (g *Gate) Current() *Source {
	g.mu.RLock()
	defer g.mu.RUnlock()
	if g.current == nil {
		return apiSource
	}
	return g.current
}

// Hold returns the reader whose assignments may be applied, or nil for none. The source cannot change until release is
// called.
func (g *Gate) Hold(s *state.Snapshot, api *apicache.Reader) (w *apicache.Reader, release func()) {
	g.mu.RLock()
	o := g.current
	if o == nil {
		o = apiSource
	}
	if w = o.reader(s, api); o.Closed {
		g.missMu.Lock()
		g.missed = true
		g.missMu.Unlock()
	}
	return w, g.mu.RUnlock
}

// Set replaces the source. It reports whether Hold was refused while the gate was closed.
func (g *Gate) Set(o *Source) (missed bool) {
	g.mu.Lock()
	g.current = o
	g.mu.Unlock()
	g.missMu.Lock()
	defer g.missMu.Unlock()
	missed, g.missed = g.missed, false
	return missed
}

// Close blocks all assignments until the next Set. The published status stays as it was.
func (g *Gate) Close() {
	g.update(func(o *Source) { o.Closed = true })
}

// SetStatus replaces only the published status.
func (g *Gate) SetStatus(status *v1alpha1.AgentJournal) {
	g.update(func(o *Source) { o.Status = status })
}

// update replaces the source with a changed copy.
func (g *Gate) update(change func(*Source)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	o := *apiSource
	if g.current != nil {
		o = *g.current
	}
	change(&o)
	g.current = &o
}
