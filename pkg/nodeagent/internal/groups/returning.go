package groups

import (
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// returningRetry is how often a group with a withheld resource is reconciled.
const returningRetry = 500 * time.Millisecond

// withholdReturning leaves out the resources that a restore has given back to a running group (O47). Their statuses name
// this group, which does not have them. Another node may still run them, and says so before it answers the roll call.
func (rec *Reconciler) withholdReturning(w *apicache.Reader, g *v1alpha1.ResourceGroup, around *groupContext) {
	if rec.loop.running[g.Identity()] == 0 || around.cluster.Status.FunctionalLevel < version.Level3 {
		return
	}
	reports := rec.cfg.Monitor.Named(g.Namespace, g.Name)
	returning := func(r *v1alpha1.Resource) bool {
		return r.Status.GroupName == g.Name && !slices.ContainsFunc(reports, func(report monitor.GroupReport) bool {
			return slices.ContainsFunc(report.Resources, func(here lifecycle.ResourceReport) bool { return here.UID == r.Identity() })
		})
	}
	if !slices.ContainsFunc(around.resources, returning) || rec.rollCallComplete(w, around.cluster) {
		return
	}
	around.resources = slices.DeleteFunc(around.resources, returning)
	rec.requeue(false, map[kube.Key]bool{kube.KeyOf(g): true})
	rec.requeueAfter(returningRetry)
}

// rollCallComplete reports whether all members have answered the roll call, and a node that left instead has had the time to stop.
func (rec *Reconciler) rollCallComplete(w *apicache.Reader, cluster *v1alpha1.Cluster) bool {
	s := rec.cfg.Membership.Snapshot()
	nodes, err := w.Nodes()
	if err != nil || w.FromJournal || s.View == nil {
		return false
	}
	fencing := fencingOf(s.Settings)
	return !slices.ContainsFunc(nodes, func(n *v1alpha1.Node) bool {
		id := model.NodeID(n.Status.ID)
		_, answered := snapshot.RollCallAnswer(n.Status.Agent, cluster.Status.RollCall)
		deadline := s.ViewSince + max(fencing.SelfFence, fencing.Watchdogs[id]) + fencing.Witness + fencing.Margin
		mayRun := s.View.Has(id) || rec.cfg.Clock.Now() < deadline
		return n.Spec.ClusterName == cluster.Name && !answered && mayRun
	})
}
