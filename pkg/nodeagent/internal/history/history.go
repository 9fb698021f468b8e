// Package history remembers what each resource has run: which unit, address or mount, and with which directories.
// status.provisioned cannot tell, because it survives edits and is the same for all hosts.
//
// Each agent learns the history from the statuses of the Resources, and stores it in its state directory. Losing it
// never gives the agent the right to stop more.
package history

import (
	"context"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

const (
	fileName     = "history.json"
	format       = 1
	saveInterval = 5 * time.Second
)

// file is the stored history.
type file struct {
	// Resources is keyed by the identity of the Resource.
	Resources map[string]entry `json:"resources"`
}

// History is safe for concurrent use. Only Load and Run do I/O. Resources must have their last accepted spec.
type History struct {
	log        logr.Logger
	path, node string

	mu      sync.Mutex
	entries map[string]entry
	changes uint64
}

// Load reads the history of a node. It starts with an empty one if the file is missing or unreadable.
func Load(log logr.Logger, stateDir, node string) *History {
	h := &History{log: log, path: filepath.Join(stateDir, fileName), node: node, entries: map[string]entry{}}
	stored, err := state.ReadJSON[file](h.path)
	if err != nil {
		log.Error(err, "Failed to load the history of the resources; rebuilding it from their statuses")
	}
	if stored != nil {
		maps.Copy(h.entries, stored.Resources)
	}
	return h
}

// Run saves changes until ctx ends. It hangs while the state directory does.
func (h *History) Run(ctx context.Context) {
	ticker := tick.NewTicker(saveInterval)
	defer ticker.Stop()
	var saved uint64
	failing := false
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		changes, err := h.saveAfter(saved)
		if err == nil {
			saved = changes
		} else if !failing {
			h.log.Error(err, "Failed to save the history of the resources; retrying")
		}
		failing = err != nil
	}
}

// saveAfter writes the file if there have been more changes than saved, and returns their number.
func (h *History) saveAfter(saved uint64) (uint64, error) {
	h.mu.Lock()
	changes := h.changes
	if changes == saved {
		h.mu.Unlock()
		return saved, nil
	}
	content := file{Resources: maps.Clone(h.entries)}
	h.mu.Unlock()
	raw, err := fileformat.Marshal(format, content)
	if err != nil {
		return saved, err
	}
	return changes, state.WriteFileSync(h.path, raw)
}

func (h *History) update(r *v1alpha1.Resource, change func(*entry)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	before := h.entries[r.Identity()]
	after := before
	change(&after)
	if !reflect.DeepEqual(before, after) {
		h.entries[r.Identity()] = after
		h.changes++
	}
}

func (h *History) get(uid string) entry {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.entries[uid]
}

// Observe learns from the current state of a resource.
func (h *History) Observe(r *v1alpha1.Resource) {
	h.update(r, func(e *entry) { e.observe(r, h.node) })
}

// Checked records whether a search on this host has found a copy of the resource.
func (h *History) Checked(r *v1alpha1.Resource, found bool) {
	object := typespec.Describe(&r.Spec).HostObject()
	h.update(r, func(e *entry) { e.checked(object, found) })
}

// Release gives the resource's object back to this host, which cannot own the resource.
func (h *History) Release(r *v1alpha1.Resource) {
	h.update(r, func(e *entry) { e.Managed = "" })
}

// Retain forgets all other resources.
func (h *History) Retain(resources []*v1alpha1.Resource) {
	exists := make(map[string]bool, len(resources))
	for _, r := range resources {
		exists[r.Identity()] = true
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	for uid := range h.entries {
		if !exists[uid] {
			delete(h.entries, uid)
			h.changes++
		}
	}
}

// Control returns Quorate's right to the object that the resource now names.
func (h *History) Control(r *v1alpha1.Resource) Control {
	if typespec.TypeOf(&r.Spec).OwnCgroup {
		return Managed
	}
	e := h.get(r.Identity())
	return e.control(typespec.Describe(&r.Spec).HostObject())
}

// UsedDirectories returns the directories with which the resource was last online.
func (h *History) UsedDirectories(uid string) []string {
	e := h.get(uid)
	return slices.Concat(e.Directories, e.HostDirectories)
}
