package validation

import (
	"fmt"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// earlyRegroups defers a change of groupName while the owner of the current group may be starting the resource and has not reported
// that. The next group waits only for a holder that the resource's status shows, so it would start a second copy (S1).
func earlyRegroups(s *scope) []Finding {
	return s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		last := r.Status.Accepted
		if last == nil || last.Spec.GroupName == r.Spec.GroupName || mayRun(r) && !s.releaseIsDue(r) {
			return Finding{}, false
		}
		current := s.groups[model.GroupKey{Namespace: r.Namespace, Name: last.Spec.GroupName}]
		if current == nil || snapshot.Balanced(current) {
			return Finding{}, false
		}
		a := snapshot.Assignment(current.Status.Assignment)
		reported := r.Status.GroupName == current.Name && r.Status.Epoch >= int64(a.Epoch) && !snapshot.Released(&r.Status)
		message := fmt.Sprintf("group %s may be starting the resource; the change takes effect when its node has reported the resource, "+
			"or when that group is offline", current.Name)
		return aboutResource(r, "spec.groupName", v1alpha1.ReasonInvalid, message), !stoppedEverywhere(current) && !reported
	})
}

// releaseIsDue reports whether the manager is about to release a resource that has left a stopped group. It would do
// so again after a restore, so the resource must reach the group that it is released to before it moves on (O47).
func (s *scope) releaseIsDue(r *v1alpha1.Resource) bool {
	if r.Status.GroupName == "" || r.Status.GroupName == r.Status.Accepted.Spec.GroupName {
		return false
	}
	old := s.groups[model.GroupKey{Namespace: r.Namespace, Name: r.Status.GroupName}]
	return old == nil || !snapshot.Balanced(old) && stoppedEverywhere(old)
}

func stoppedEverywhere(g *v1alpha1.ResourceGroup) bool {
	a := snapshot.Assignment(g.Status.Assignment)
	return a.Node == "" && len(a.Unproven) == 0
}
