package publish

import (
	"cmp"
	"sync/atomic"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// rollCall answers the leading manager's roll call (O24). The zero value is ready for use.
type rollCall struct {
	// seen is the last token that the cache has delivered.
	seen atomic.Pointer[string]
	// token and answer belong to the worker that writes the Node's status.
	token, answer string
}

// isNew reports whether a changed Cluster brings a token that was not seen before.
func (r *rollCall) isNew(c *v1alpha1.Cluster) bool {
	last := r.seen.Swap(new(c.Status.RollCall))
	return last == nil || *last != c.Status.RollCall
}

// update returns the value for status.agent.rollCall. The manager takes an answer as proof of two things. The report is complete,
// so begun must have been true before the groups' reports were collected. And no view has excluded this node, so it must be acting.
func (r *rollCall) update(
	w *apicache.Reader, s *state.Snapshot, begun bool, holdersShown func() ([]*v1alpha1.Resource, bool),
) (string, error) {
	if !begun || !s.Acting || s.View == nil || s.Settings == nil {
		return r.answer, nil
	}
	cluster, err := w.Cluster(s.Settings.Cluster)
	if err != nil {
		return "", err
	}
	if cluster == nil || cluster.Status.RollCall == "" || cluster.Status.RollCall == r.token {
		return r.answer, nil
	}
	if foreign, shown := holdersShown(); shown {
		r.token, r.answer = cluster.Status.RollCall, snapshot.AnswerRollCall(cluster.Status.RollCall, s.View.ID.Number)
		if cluster.Status.FunctionalLevel >= version.Level4 {
			r.answer = snapshot.WithHolderVersion(r.answer, foreign)
		}
	}
	return r.answer, nil
}

// holdersShown reports whether a new roll call may be answered. After a restore, the API may show a resource of this node in its
// former group. That group's owner starts it after the roll call, unless its status has named this holder by then (O47).
// foreign are the resources that this node holds although their specs name another group.
func (p *Publisher) holdersShown(w *apicache.Reader, o *Observation) (foreign []*v1alpha1.Resource, shown bool) {
	for i := range o.Reports {
		report := &o.Reports[i]
		g, err := w.Group(kube.Key{Namespace: report.Group.Namespace, Name: report.Group.Name})
		if report.Running == 0 || err == nil && g != nil && snapshot.Balanced(g) {
			continue
		}
		for j := range report.Resources {
			here := &report.Resources[j]
			r, err := w.Resource(kube.Key{Namespace: report.Group.Namespace, Name: here.Name})
			if err != nil || r == nil || r.Identity() != here.UID || here.State == model.ResourceOffline {
				continue
			}
			if !shownIn(r, report) {
				p.nodes.AddAfter(p.cfg.NodeName, passingDelay)
				return nil, false
			}
			if snapshot.HeldByOther(r) {
				foreign = append(foreign, r)
			}
		}
	}
	return foreign, true
}

// shownIn reports whether the resource's status names the group, or releases the resource to it at an epoch that this node cannot overwrite.
// Only the manager can raise the group's epoch then, and it waits for the answer. No other group starts a resource that is released to this one.
func shownIn(r *v1alpha1.Resource, report *monitor.GroupReport) bool {
	releasedToGroup := snapshot.Released(&r.Status) && r.Spec.GroupName == report.Group.Name
	outranks := r.Status.Epoch >= int64(report.Running)
	return cmp.Or(r.Status.GroupName, r.Spec.GroupName) == report.Group.Name || releasedToGroup && outranks
}
