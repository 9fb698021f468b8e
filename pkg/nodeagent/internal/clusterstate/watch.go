package clusterstate

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/monitor"
)

// Subscription declares the changes that a component depends on. A component returns it from its method Inputs.
//
// Every handler is optional. It runs on the goroutine that has made the change, which may be the membership loop, and
// so must not block. Most handlers only wake the component's own loop.
type Subscription struct {
	// Membership is called when the membership snapshot or the settings have changed.
	Membership func()
	// Object is called for each changed object of the API cache, and with nil when the whole cache was replaced.
	Object func(kube.Object)
	// API is called when the API server has become reachable or unreachable.
	API func(reachable bool)
	// Assignments is called with the groups whose assignments the journal may have changed. nil stands for all groups.
	Assignments func([]*v1alpha1.ResourceGroup)
	// Group is called with each report of the monitor about a group on this host.
	Group func(*monitor.GroupReport)
	// Host is called when this host's own status may have changed. It also follows Membership, Assignments and Group.
	Host func()
}

// Subscribe adds subscriptions. The store calls their handlers in the order of subscription, so that a simulation is
// repeatable. A component must read the current state when its loop starts, because it gets no earlier changes.
func (s *Store) Subscribe(subscriptions ...Subscription) {
	s.subscribing.Lock()
	defer s.subscribing.Unlock()
	s.subscriptions.Store(new(slices.Concat(*s.subscriptions.Load(), subscriptions)))
}

// MembershipChanged is called by the membership loop.
func (s *Store) MembershipChanged() {
	s.notePeers()
	for _, subscription := range *s.subscriptions.Load() {
		if subscription.Membership != nil {
			subscription.Membership()
		}
	}
	s.HostChanged()
}

// ObjectChanged is called by the API connection, with nil when it has replaced the whole cache.
func (s *Store) ObjectChanged(obj kube.Object) {
	for _, subscription := range *s.subscriptions.Load() {
		if subscription.Object != nil {
			subscription.Object(obj)
		}
	}
}

// APIChanged is called when the API server has become reachable or unreachable.
func (s *Store) APIChanged(reachable bool) {
	s.noteAPI(reachable)
	for _, subscription := range *s.subscriptions.Load() {
		if subscription.API != nil {
			subscription.API(reachable)
		}
	}
}

// AssignmentsChanged is called by the journal, with nil for all groups.
func (s *Store) AssignmentsChanged(groups []*v1alpha1.ResourceGroup) {
	for _, subscription := range *s.subscriptions.Load() {
		if subscription.Assignments != nil {
			subscription.Assignments(groups)
		}
	}
	s.HostChanged()
}

// GroupReported is called by the monitor.
func (s *Store) GroupReported(report monitor.GroupReport) {
	for _, subscription := range *s.subscriptions.Load() {
		if subscription.Group != nil {
			subscription.Group(&report)
		}
	}
	s.HostChanged()
}

// HostChanged is called by any component whose part of this host's status has changed.
func (s *Store) HostChanged() {
	for _, subscription := range *s.subscriptions.Load() {
		if subscription.Host != nil {
			subscription.Host()
		}
	}
}
