package autonomy

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

// withHolders returns the copy with the status of each resource that a member has in another group than the copy says. That happens
// when a restore has undone a change of group. The group of the copy then leaves the resource alone, as it does after any change (O47).
func (l *lead) withHolders(c *replica.Copy) *replica.Copy {
	held := map[string]*v1alpha1.ResourceStatus{}
	for _, o := range l.members {
		if o.report == nil {
			continue
		}
		for i := range o.report.Resources {
			if r := &o.report.Resources[i]; r.Status.State != v1alpha1.ResourceOffline {
				held[r.UID] = &r.Status
			}
		}
	}
	out := *c
	out.Resources = slices.Clone(c.Resources)
	for i, r := range out.Resources {
		if status := held[r.Identity()]; status != nil && status.GroupName != snapshot.InEffect(r).Spec.GroupName {
			out.Resources[i] = withOwnerReport(r, status)
		}
	}
	return &out
}
