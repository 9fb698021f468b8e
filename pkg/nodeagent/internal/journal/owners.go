package journal

import (
	"sync"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/replica"
)

// lastOwners remembers the newest assignment that the API has shown for each group. The zero value is ready for use.
type lastOwners struct {
	mu      sync.Mutex
	byGroup map[string]*v1alpha1.Assignment
}

// ObjectChanged takes a changed object of the API cache, or nil when the whole cache was replaced.
func (j *Journal) ObjectChanged(obj kube.Object) {
	if g, isGroup := obj.(*v1alpha1.ResourceGroup); isGroup {
		j.owners.note(g)
	}
	j.APIChanged()
}

func (l *lastOwners) note(g *v1alpha1.ResourceGroup) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byGroup == nil {
		l.byGroup = map[string]*v1alpha1.Assignment{}
	}
	switch last := l.byGroup[g.Identity()]; {
	case g.DeletionTimestamp != nil:
		delete(l.byGroup, g.Identity())
	case last == nil || last.Epoch <= replica.EpochOf(g):
		l.byGroup[g.Identity()] = g.Status.Assignment
	}
}

// erased reports whether a restore has erased the group's assignment to a member of the view. The group then only seems to be down,
// and excluding that member would stop it (S8).
func (l *lastOwners) erased(g *v1alpha1.ResourceGroup, view *membership.View) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	last := l.byGroup[g.Identity()]
	if last == nil || last.Epoch <= replica.EpochOf(g) {
		return false
	}
	return view.HasMember(model.Member{ID: model.NodeID(last.NodeID), Generation: model.Generation(last.Generation)})
}
