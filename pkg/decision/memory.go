package decision

import (
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/policy"
	"github.com/quorate/quorate/pkg/snapshot"
)

// most is how many groups may have changed for a round to look at them alone.
const most = 64

// Memory is the last round about a cluster of which everything was written. A healthy cluster of thousands of groups changes one group at
// a time (a resource restarts, an agent reports), and such a change concerns nobody else: then only that group is looked at. Whatever
// could concern another one is decided over all groups. The zero value is ready to use.
type Memory struct {
	mu   sync.Mutex
	last *Round
	// highestView, providers and leaving are of the last round.
	highestView uint64
	providers   map[model.GroupKey]bool
	leaving     bool
}

// Round makes a round like NewRound, and looks at no more groups than the changes since the last one ask for.
func (m *Memory) Round(o *snapshot.Objects, highestView uint64, now time.Time) *Round {
	m.mu.Lock()
	defer m.mu.Unlock()
	if r := m.small(o, highestView, now); r != nil {
		return r
	}
	m.last = nil
	return NewRound(o, highestView, now)
}

// Keep remembers a round all of whose decisions and statuses have been written.
func (m *Memory) Keep(r *Round, highestView uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.last, m.highestView = r, highestView
	if r.changed != nil {
		return // a small round changes neither of these
	}
	m.providers = snapshot.GroupProviders(r.Objects.Groups)
	m.leaving = slices.ContainsFunc(r.Objects.Groups, func(g *v1alpha1.ResourceGroup) bool { return g.DeletionTimestamp != nil })
}

// Forget makes the next round look at everything.
func (m *Memory) Forget() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.last = nil
}

// small makes a round about the groups that have changed; nil when that is not enough.
func (m *Memory) small(o *snapshot.Objects, highestView uint64, now time.Time) *Round {
	last := m.last
	if last == nil || len(last.Plan.Decisions) > 0 || m.leaving || highestView != m.highestView ||
		!last.Plan.NextCheck.IsZero() && !now.Before(last.Plan.NextCheck) {
		return nil
	}
	written := o
	o = last.resolution.Objects(written)
	changed, ok := m.changes(o)
	if ok && o != written {
		_, ok = snapshot.Touched(last.written, written) // a resource that is left out may have changed
	}
	if !ok {
		return nil
	}
	r := &Round{
		written: written, resolution: last.resolution,
		Objects: o, Findings: last.Findings, Snapshot: last.Snapshot, Plan: last.Plan, Now: now, byGroup: last.byGroup, leaving: o.Leaving(),
		nodes: make(map[string]*v1alpha1.Node, len(o.Nodes)), decided: map[model.GroupKey]*policy.Decision{}, changed: changed,
		obstacles: obstaclesOf(last.Snapshot),
	}
	for _, n := range o.Nodes {
		r.nodes[n.Name] = n
	}
	r.takeResources(changed)
	invalid := map[model.GroupKey]string{}
	for _, i := range changed {
		g := o.Groups[i]
		if found, bad := r.Findings.GroupError(g, r.byGroup[snapshot.Key(g)]); bad {
			invalid[snapshot.Key(g)] = found.Text()
		}
	}
	// The last snapshot is this round's from here on. Nobody else has it: that of a round that decided something is never used again.
	snapshot.Rebuild(r.Snapshot, o, changed, r.byGroup, snapshot.Options{Invalid: invalid})
	if !r.quiet(changed) {
		return nil
	}
	return r
}

// quiet says that a plan over the changed groups alone has nothing to say: then one over all has nothing new to say either, since what a
// group needs does not depend on where others are, only on where it could go to.
func (r *Round) quiet(changed []int) bool {
	part := &model.Snapshot{Cluster: r.Snapshot.Cluster, View: r.Snapshot.View, Nodes: r.Snapshot.Nodes, Restored: r.Snapshot.Restored}
	for _, i := range changed {
		if _, noted := r.Plan.Groups[r.Snapshot.Groups[i].Key]; noted {
			return false
		}
		part.Groups = append(part.Groups, r.Snapshot.Groups[i])
	}
	plan := policy.Plan(part, r.Now)
	return len(plan.Decisions) == 0 && len(plan.Groups) == 0 && plan.NextCheck.IsZero()
}

// takeResources puts the changed groups' resources of now in the place of those of the last round. They are the same in another state.
func (r *Round) takeResources(changed []int) {
	for _, i := range changed {
		key := snapshot.Key(r.Objects.Groups[i])
		now := make([]*v1alpha1.Resource, 0, len(r.byGroup[key]))
		for _, before := range r.byGroup[key] {
			now = append(now, r.Objects.Resource(before.Namespace, before.Name))
		}
		r.byGroup[key] = now
	}
}

// changes are the places of the groups of which something has changed; false when something else has, or when it may concern others.
func (m *Memory) changes(o *snapshot.Objects) ([]int, bool) {
	changed, ok := snapshot.Touched(m.last.Objects, o)
	if !ok || len(changed) > most {
		return nil, false
	}
	for _, i := range changed {
		g := o.Groups[i]
		if _, move := g.Annotations[v1alpha1.MoveToAnnotation]; move || m.providers[snapshot.Key(g)] || len(g.Spec.DependsOn) > 0 || len(g.Spec.Affinity) > 0 ||
			g.Spec.Mode == v1alpha1.GroupModeLoadBalanced || len(g.Status.Members) > 0 {
			return nil, false
		}
	}
	return changed, true
}
