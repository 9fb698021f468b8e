package groups

import (
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// returningRetry is how often a group with a withheld resource is reconciled.
const returningRetry = 500 * time.Millisecond

// withholdContested leaves out the resources that are new to the group here, and that another node may still run: after
// a restore (O47), or because it was lost only just now (O13).
func (rec *Reconciler) withholdContested(
	ctx context.Context, w *apicache.Reader, g *v1alpha1.ResourceGroup, around *groupContext, before *state.Applied,
) {
	hasRollCalls := around.cluster.Status.FunctionalLevel >= version.Level3
	untraced := rec.untraced(g, around.resources)
	running := rec.loop.running[g.Identity()] != 0
	present := map[string]bool{}
	if running || before.Run {
		present = rec.resourcesHere(g, before)
	}
	withheld := false
	around.resources = slices.DeleteFunc(around.resources, func(r *v1alpha1.Resource) bool {
		returning := running && rec.returns(r, g)
		arriving := arrives(r, w)
		if untraced[r] && !present[r.Identity()] {
			rec.loop.postponed.note(r, !returning, rec.cfg.Clock.Now())
			withheld = true
			return true
		}
		// A node that runs it after a restore writes its status before it answers the roll call.
		if present[r.Identity()] || !hasRollCalls || !returning && !arriving {
			return false
		}
		// After one failure, no further read delays the other groups.
		withheld = withheld || returning && !rec.rollCallComplete(w, around.cluster) || w.ConfirmHolder(ctx, r) != nil
		return withheld
	})
	if withheld {
		rec.requeue(false, map[kube.Key]bool{kube.KeyOf(g): true})
		rec.requeueAfter(returningRetry)
	}
}

func (rec *Reconciler) returns(r *v1alpha1.Resource, g *v1alpha1.ResourceGroup) bool {
	return r.Status.GroupName == g.Name && !rec.loop.postponed.take(r, rec.cfg.Clock.Now())
}

func arrives(r *v1alpha1.Resource, w *apicache.Reader) bool {
	return snapshot.Moving(r) && snapshot.Released(&r.Status) && !w.FromJournal
}

// resourcesHere returns the UIDs of the group's resources that the monitor reports, or has just been given.
func (rec *Reconciler) resourcesHere(g *v1alpha1.ResourceGroup, before *state.Applied) map[string]bool {
	present := map[string]bool{}
	for i := range before.Desired.Resources {
		present[before.Desired.Resources[i].Resource.UID] = true
	}
	for _, report := range rec.cfg.Monitor.Named(g.Namespace, g.Name) {
		for i := range report.Resources {
			present[report.Resources[i].UID] = true
		}
	}
	return present
}

// rollCallComplete reports whether all members have answered the roll call, and a node that left instead has had the time to stop.
func (rec *Reconciler) rollCallComplete(w *apicache.Reader, cluster *v1alpha1.Cluster) bool {
	s := rec.cfg.Membership.Snapshot()
	nodes, err := w.Nodes()
	if err != nil || w.FromJournal || s.View == nil {
		return false
	}
	return !slices.ContainsFunc(nodes, func(n *v1alpha1.Node) bool {
		id := model.NodeID(n.Status.ID)
		_, answered := snapshot.RollCallAnswer(n.Status.Agent, cluster.Status.RollCall)
		deadline := s.ViewSince + stopTime(s.Settings, id)
		mayRun := s.View.Has(id) || rec.cfg.Clock.Now() < deadline
		return n.Spec.ClusterName == cluster.Name && !answered && mayRun
	})
}

// RollCallEnded reports whether the roll call that the API server shows now is complete. A cached token could be that
// of a roll call from before a restore. Any goroutine may call it.
func (rec *Reconciler) RollCallEnded(ctx context.Context, w *apicache.Reader) bool {
	settings := rec.cfg.Membership.Snapshot().Settings
	if settings == nil {
		return false
	}
	cluster, err := w.FreshCluster(ctx, settings.Cluster)
	if err != nil || cluster == nil {
		return false
	}
	hasRollCall := cluster.Status.FunctionalLevel >= version.Level3 && cluster.Status.RollCall != ""
	return !hasRollCall || rec.rollCallComplete(w, cluster)
}
