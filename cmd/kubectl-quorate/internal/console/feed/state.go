// Package feed supplies the console with the state of one cluster, from the API server or from a simulation.
package feed

import (
	"context"
	"slices"
	"sync"
	"time"

	eventsv1 "k8s.io/api/events/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Source is a cluster that the console shows.
type Source interface {
	// Current returns the latest state, and a channel that is closed when a newer one exists.
	Current() (*State, <-chan struct{})
	// Denied returns the reason why the user may not make a request, or "" if they may.
	Denied(ctx context.Context, access Access) string
}

// Access describes a request to the API server for one of Quorate's kinds.
type Access struct {
	// Verb is an RBAC verb, such as "patch". Resource is a plural, such as "resourcegroups".
	Verb, Resource  string
	Namespace, Name string
}

// State is the cluster at one moment. All requests share it, so nothing may change it or its objects.
type State struct {
	// Objects is never nil. Its Cluster is nil while no Cluster exists.
	Objects *snapshot.Objects
	// Simulated is true if no real cluster is behind the state.
	Simulated bool
	// Namespace, if set, is the only namespace whose groups and resources are among the objects.
	Namespace string
	// Silence names the sources of status that have timed out.
	Silence overview.Silence
	// Disconnected is why the objects are not being updated, or empty.
	Disconnected string
	// Orphans are the findings about objects that belong to no cluster.
	Orphans []overview.Finding
	Events  []*eventsv1.Event
	// EventsProblem is why Events may be incomplete, or empty.
	EventsProblem string

	overview Lazy[*overview.Overview]
	byGroup  Lazy[map[model.GroupKey][]*v1alpha1.Resource]
}

// Lazy holds a value that is computed on first use.
type Lazy[T any] struct {
	once  sync.Once
	value T
}

// Get returns the value. Only the first call runs compute.
func (l *Lazy[T]) Get(compute func() T) T {
	l.once.Do(func() { l.value = compute() })
	return l.value
}

// Overview returns the cluster's health as `kubectl quorate status` shows it. The Cluster must exist.
func (s *State) Overview() *overview.Overview {
	return s.overview.Get(func() *overview.Overview {
		o := overview.Of(s.Objects, overview.Options{Now: time.Now(), Silence: s.Silence})
		o.AddTakeovers(s.Objects, time.Now())
		o.Findings = append(o.Findings, s.Orphans...)
		return o
	})
}

// Stale returns the reasons why the statuses cannot be trusted.
func (s *State) Stale() []overview.Finding { return overview.Stale(s.Objects, s.Silence) }

// ResourcesOf returns the resources of a group, sorted by name. A resource whose move to another group is not in effect yet
// counts for its old group.
func (s *State) ResourcesOf(group model.GroupKey) []*v1alpha1.Resource {
	return s.byGroup.Get(func() map[model.GroupKey][]*v1alpha1.Resource {
		index := make(map[model.GroupKey][]*v1alpha1.Resource, len(s.Objects.Groups))
		for _, r := range s.Objects.Resources {
			key := snapshot.GroupKeyOf(snapshot.InEffect(r))
			index[key] = append(index[key], r)
		}
		return index
	})[group]
}

// Has reports whether an object is part of the cluster.
func (s *State) Has(kind, namespace, name string) bool {
	switch kind {
	case "Node":
		return s.Objects.Node(name) != nil
	case "ResourceGroup":
		return s.Objects.Group(model.GroupKey{Namespace: namespace, Name: name}) != nil
	case "Resource":
		return s.Resource(namespace, name) != nil
	}
	return name == s.Objects.Name
}

// Resource returns a resource as it is written, or nil.
func (s *State) Resource(namespace, name string) *v1alpha1.Resource {
	wanted := &v1alpha1.Resource{}
	wanted.Namespace, wanted.Name = namespace, name
	if i, found := slices.BinarySearchFunc(s.Objects.Resources, wanted, snapshot.ByName); found {
		return s.Objects.Resources[i]
	}
	return nil
}

// Publisher holds the latest State of a Source.
type Publisher struct {
	mu      sync.Mutex
	state   *State
	changed chan struct{}
}

// Publish replaces the state and wakes everything that waits for a change.
func (p *Publisher) Publish(state *State) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.changed != nil {
		close(p.changed)
	}
	p.state, p.changed = state, make(chan struct{})
}

// Current implements Source.
func (p *Publisher) Current() (*State, <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state, p.changed
}
