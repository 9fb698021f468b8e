package inventory

import (
	"cmp"
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/types"

	"github.com/quorate/quorate/api/v1alpha1"
)

// recall remembers what each agent has reported. An API server that is restored from a backup shows reports of the past, and for a few
// seconds, until the agents write them anew, nothing in it tells so: a decision made from them could start a group beside the
// owner that the backup does not know (O6). What an agent has said in a life stays true until it says something newer. The zero value
// is ready to use.
type recall struct {
	mu     sync.Mutex
	agents map[types.UID]*v1alpha1.AgentStatus
}

// observe takes what a Node shows.
func (r *recall) observe(n *v1alpha1.Node) *v1alpha1.AgentStatus {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.agents == nil {
		r.agents = map[types.UID]*v1alpha1.AgentStatus{}
	}
	merged := newest(r.agents[n.UID], n.Status.Agent)
	if merged != nil {
		r.agents[n.UID] = merged
	}
	return merged
}

// node returns the Node with the newest that its agent has said of these groups; the Node itself if that is what it shows.
func (r *recall) node(n *v1alpha1.Node, groups func() map[string]bool) *v1alpha1.Node {
	agent := r.observe(n)
	if agent == n.Status.Agent {
		return n
	}
	shown, wanted := *agent, groups()
	// A deleted group that the Node still reports may be running, and a new group of the same name must wait for it (O11).
	reported := map[string]bool{}
	if n.Status.Agent != nil {
		for i := range n.Status.Agent.Groups {
			reported[n.Status.Agent.Groups[i].UID] = true
		}
	}
	shown.Groups = slices.DeleteFunc(slices.Clone(agent.Groups), func(g v1alpha1.AgentGroup) bool { return !wanted[g.UID] && !reported[g.UID] })
	out := *n
	out.Status.Agent = &shown
	r.mu.Lock()
	defer r.mu.Unlock()
	r.agents[n.UID] = &shown // of groups that are gone nobody will ask again
	return &out
}

// newest merges what was known of an agent with what is shown now.
func newest(known, shown *v1alpha1.AgentStatus) *v1alpha1.AgentStatus {
	switch {
	case known == nil || known == shown:
		return shown
	case shown == nil || shown.ClusterID == known.ClusterID && shown.Generation < known.Generation:
		return known
	case shown.ClusterID != known.ClusterID || shown.Generation > known.Generation:
		return shown
	}
	merged := *shown
	merged.Groups = nil
	now := make(map[string]*v1alpha1.AgentGroup, len(shown.Groups))
	for i := range shown.Groups {
		now[shown.Groups[i].UID] = &shown.Groups[i]
	}
	for i := range known.Groups {
		before := &known.Groups[i]
		if is := now[before.UID]; is == nil || highestEpoch(before) > highestEpoch(is) {
			merged.Groups = append(merged.Groups, *before)
			delete(now, before.UID)
		}
	}
	if len(merged.Groups) == 0 {
		return shown
	}
	for _, is := range now {
		merged.Groups = append(merged.Groups, *is)
	}
	slices.SortFunc(merged.Groups, func(a, b v1alpha1.AgentGroup) int { return cmp.Compare(a.UID, b.UID) })
	return &merged
}

// highestEpoch never falls in what an agent says of a group in one life.
func highestEpoch(g *v1alpha1.AgentGroup) int64 {
	return max(g.Epoch, g.Released, g.Floor, g.ProvenEpoch)
}
