package resource

import (
	"maps"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/derive"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/validation"
)

// pass is one look at the Resources of a cluster.
type pass struct {
	*snapshot.Objects
	view     *model.View
	made     *made
	findings *validation.Findings
	// resolution says which specs are in effect; the resources of Objects have those.
	resolution *validation.Resolution
	steps      *derive.ResourceSteps
	now        time.Time
	reports    func() map[string][]model.OwnerReport
	// members are the places of each group's resources.
	members map[model.GroupKey][]int
	// todo are the resources that are looked at. They are usually few, so nothing follows from the absence of one.
	todo []*v1alpha1.Resource
	// versions are those of what was made for names, before anything was done about it.
	versions map[types.UID]string
	// waiting are groups with a resource that has to be looked at again although nothing changes.
	waiting map[model.GroupKey]bool
}

// passes remembers the last pass over each cluster. Of thousands of resources one changes at a time, and what is written of a resource depends on its
// group, on what is wanted of the cluster, and on who is in the view: as long as those last two are the same, only groups that something has happened
// to are looked at. The zero value is ready to use.
type passes struct {
	mu   sync.Mutex
	last map[string]*pass
}

// begin looks at as little as may be looked at.
func (p *passes) begin(o *snapshot.Objects, existing *made, now time.Time) *pass {
	p.mu.Lock()
	last := p.last[o.Name]
	delete(p.last, o.Name) // until this one has ended well
	p.mu.Unlock()
	at := &pass{Objects: o, view: o.View(), made: existing, now: now, versions: existing.versions()}
	at.reports = sync.OnceValue(func() map[string][]model.OwnerReport { return snapshot.Reports(o.Nodes) })
	if last != nil && maps.Equal(last.versions, at.versions) {
		at.resolve(o, last.resolution)
		if touched, few := snapshot.Touched(last.Objects, at.Objects); few {
			at.continues(last, touched)
			return at
		}
	}
	at.resolve(o, validation.Resolve(o))
	at.todo, at.members = at.Resources, make(map[model.GroupKey][]int, len(o.Groups))
	for i, res := range at.Resources {
		key := snapshot.GroupKeyOf(res)
		at.members[key] = append(at.members[key], i)
	}
	return at
}

// resolve gives the resources the specs that are in effect. Those that are left out stay, since they need a status too.
func (at *pass) resolve(o *snapshot.Objects, resolution *validation.Resolution) {
	at.steps = derive.NewResourceSteps(o, resolution, derive.Options{Now: at.now})
	at.Objects, at.resolution, at.findings = at.steps.Objects, resolution, resolution.Findings
}

// unusable reports whether the resource has no valid spec in effect.
func (at *pass) unusable(res *v1alpha1.Resource) bool {
	_, bad := validation.FirstError(at.findings.OfResource(res.Namespace, res.Name))
	refusal := at.resolution.OfResource(res)
	return bad || refusal != nil && refusal.LeftOut
}

// continues takes over what the last pass has found out, and looks at the groups that something has happened to, or that wait for something.
func (at *pass) continues(last *pass, touched []int) {
	at.members = last.members
	groups := maps.Clone(last.waiting)
	if groups == nil {
		groups = map[model.GroupKey]bool{}
	}
	for _, i := range touched {
		groups[snapshot.Key(at.Groups[i])] = true
	}
	for key := range groups {
		at.todo = append(at.todo, at.siblings(key)...)
	}
}

// siblings are the resources of a group.
func (at *pass) siblings(group model.GroupKey) []*v1alpha1.Resource {
	list := make([]*v1alpha1.Resource, 0, len(at.members[group]))
	for _, i := range at.members[group] {
		list = append(list, at.Resources[i])
	}
	return list
}

// end remembers a pass in which nothing has failed. waits are those of todo.
func (p *passes) end(at *pass, waits []time.Duration) {
	at.waiting = map[model.GroupKey]bool{}
	for i, res := range at.todo {
		// What is on its way out, or to another group, depends on more than its own group.
		if waits[i] > 0 || res.DeletionTimestamp != nil || snapshot.Moving(res) {
			at.waiting[snapshot.GroupKeyOf(res)] = true
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.last == nil {
		p.last = map[string]*pass{}
	}
	p.last[at.Name] = at
}
