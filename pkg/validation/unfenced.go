package validation

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// unfencedChanges applies requireFencing to a group that already has a node (O14). It refuses a new or edited resource that nothing
// could fence there. What was accepted before stays accepted, so losing a watchdog blocks no failover.
func unfencedChanges(s *scope) []Finding {
	if s.Cluster == nil || !s.Cluster.Spec.RequireFencing {
		return nil
	}
	return s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		key := snapshot.GroupKeyOf(r)
		owner := s.unfencedOwner(s.groups[key])
		if owner == "" || !newlyUncovered(r, s.resources[key]) {
			return Finding{}, false
		}
		message := fmt.Sprintf("the cluster requires fencing, and nothing could stop this resource if %s hangs: make it depend on a disk or "+
			"an address of its group, or give that node a watchdog or power fencing", owner)
		return aboutResource(r, "spec.dependsOn", v1alpha1.ReasonInvalid, message), true
	})
}

// unfencedOwner returns the node of a failover group if it has neither a watchdog nor a fence device, or else "".
func (s *scope) unfencedOwner(g *v1alpha1.ResourceGroup) string {
	if g == nil || g.Status.Assignment == nil || snapshot.Balanced(g) {
		return ""
	}
	n := s.Node(g.Status.Assignment.Node)
	if n == nil || len(n.Spec.Fencing) > 0 || n.Status.Agent == nil {
		return ""
	}
	if guards := n.Status.Agent.Guards; guards != nil && guards.Watchdog {
		return ""
	}
	return n.Name
}

func newlyUncovered(r *v1alpha1.Resource, group []*v1alpha1.Resource) bool {
	if !slices.Contains(snapshot.Uncovered(group), r) {
		return false
	}
	last := snapshot.LastAccepted(r)
	if last == nil {
		return !mayRun(r)
	}
	before := withSpec(r, last)
	others := slices.DeleteFunc(slices.Clone(group), func(o *v1alpha1.Resource) bool { return o == r })
	return before.Spec.GroupName != r.Spec.GroupName || !slices.Contains(snapshot.Uncovered(append(others, before)), before)
}
