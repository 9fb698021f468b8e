package resourcegroup

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// reportedOnline returns the assignments of the groups whose owner reports them online in its Node's status.
func reportedOnline(o *snapshot.Objects) map[model.GroupKey]*v1alpha1.Assignment {
	online := map[model.GroupKey]*v1alpha1.Assignment{}
	for _, n := range o.Nodes {
		agent := n.Status.Agent
		if agent == nil || agent.FunctionalLevel < version.Level3 {
			continue // an older agent reports only that a group has once been online
		}
		for i := range agent.Groups {
			report := &agent.Groups[i]
			key := model.GroupKey{Namespace: report.Namespace, Name: report.Name}
			g := o.Group(key)
			if report.Online == nil || g == nil || g.Identity() != report.UID {
				continue
			}
			if a := g.Status.Assignment; a != nil && a.Node == n.Name && a.Epoch == report.Epoch && a.Generation == agent.Generation {
				online[key] = a
			}
		}
	}
	return online
}

// applyReports replaces, in memory, the resource statuses that previous owners have left with what the new owners report about
// the groups. It reports whether there were any.
func applyReports(o *snapshot.Objects) (applied bool) {
	online := reportedOnline(o)
	o.Resources = slices.Clone(o.Resources)
	for i, res := range o.Resources {
		a := online[snapshot.GroupKeyOf(res)]
		if a == nil || !snapshot.OnlineBefore(res, a.Epoch) {
			continue
		}
		current := *res
		current.Status.Node, current.Status.Epoch = a.Node, a.Epoch
		o.Resources[i], applied = &current, true
	}
	return applied
}

// bridgeResources keeps the groups of a large replay Online until the statuses of their resources have arrived. At other times
// a group waits for those statuses.
func (r *Reconciler) bridgeResources(o *snapshot.Objects) {
	if _, late := r.lateResources.Load(o.Name); late && !applyReports(o) {
		r.lateResources.Delete(o.Name)
	}
}
