package groups

import (
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
)

// evacuationPoll is how often the reconciler reconciles during a shutdown.
const evacuationPoll = 100 * time.Millisecond

// migrationGap is how long the guests of a host that shuts down wait for the next live migration to begin.
const migrationGap = 20 * time.Second

// duringShutdown adjusts the verdict on an assignment: nothing starts, and a stop waits for the group's dependents.
func (rec *Reconciler) duringShutdown(key kube.Key, verdict lifecycle.Verdict) lifecycle.Verdict {
	switch {
	case !rec.cfg.Evacuation.Closed.Load():
		return verdict
	case verdict == lifecycle.VerdictRun || verdict == lifecycle.VerdictOld:
		return lifecycle.VerdictNone
	case verdict == lifecycle.VerdictStop && rec.loop.blocked[model.GroupKey{Namespace: key.Namespace, Name: key.Name}]:
		rec.requeue(false, map[kube.Key]bool{key: true})
		return lifecycle.VerdictNone
	}
	return verdict
}

// evacuate computes the stop order and stops the groups that no manager will withdraw. w is nil if the API server was never reached.
func (rec *Reconciler) evacuate(w *apicache.Reader) {
	if !rec.cfg.Evacuation.Closed.Load() {
		return
	}
	rec.requeueAfter(evacuationPoll)
	if o := rec.cfg.Assignments.Current(); o.Pending && o.Journal != nil {
		w = o.Journal
	}
	running := map[model.GroupKey]monitor.GroupReport{}
	for _, r := range rec.cfg.Monitor.Reports() {
		if r.Running != 0 {
			running[model.GroupKey{Namespace: r.Group.Namespace, Name: r.Group.Name}] = r
		}
	}
	rec.loop.blocked = blockedStops(rec.providers(w, running))
	for key, r := range running {
		if rec.awaitsMigration(w, &r) {
			continue
		}
		if !rec.loop.blocked[key] && (rec.cfg.Evacuation.Local.Load() || rec.cfg.Evacuation.Announced.Load() && rec.inMaintenance(w, key)) {
			rec.stopLocally(&r)
		}
	}
	rec.cfg.Evacuation.Empty.Store(len(running) == 0 && !rec.active())
}

// awaitsMigration reports whether a guest keeps running during a shutdown, because it or another one is being moved live.
func (rec *Reconciler) awaitsMigration(w *apicache.Reader, r *monitor.GroupReport) bool {
	underWay := rec.loop.migratedAt != 0 && rec.cfg.Clock.Now() < rec.loop.migratedAt+migrationGap
	return underWay && w != nil && guestOf(w, r) != nil
}

// stopLocally withdraws a group at the next epoch, as the manager would, so the stop is ordered and has its full timeouts.
func (rec *Reconciler) stopLocally(r *monitor.GroupReport) {
	if before, known := rec.Applied(r.Group.UID); known && !before.Run {
		return
	}
	key := kube.Key{Namespace: r.Group.Namespace, Name: r.Group.Name}
	if err := rec.apply(monitor.GroupDesired{Group: r.Group, Epoch: max(r.Running+1, r.Floor), View: rec.loop.view}, key, nil); err != nil {
		rec.cfg.Log.Error(err, "Failed to stop a group for the shutdown; retrying", "group", key)
	}
}

// providers maps each group that has yet to stop, here or on another host that shuts down, to the groups that it depends on.
func (rec *Reconciler) providers(w *apicache.Reader, running map[model.GroupKey]monitor.GroupReport) map[model.GroupKey][]model.GroupKey {
	providers := map[model.GroupKey][]model.GroupKey{}
	for key := range running {
		providers[key] = nil
	}
	var peers []*v1alpha1.AgentStatus
	if w != nil && !w.FromJournal {
		peers = rec.cfg.PeersShuttingDown()
	}
	for _, peer := range peers {
		for _, g := range peer.Groups {
			if g.Epoch != 0 {
				providers[model.GroupKey{Namespace: g.Namespace, Name: g.Name}] = nil
			}
		}
	}
	for key := range providers {
		if g := groupIfKnown(w, key); g != nil {
			for _, d := range g.Spec.DependsOn {
				providers[key] = append(providers[key], model.GroupKey{Namespace: key.Namespace, Name: d.Name})
			}
		}
	}
	return providers
}

// inMaintenance reports whether maintenance keeps the manager from moving the group.
func (rec *Reconciler) inMaintenance(w *apicache.Reader, key model.GroupKey) bool {
	g := groupIfKnown(w, key)
	if g == nil {
		return false
	}
	around, err := rec.contextOf(w, g)
	return err == nil && around != nil && around.frozen(g)
}

// groupIfKnown returns nil for a group that cannot be read: a shutdown proceeds without the API server.
func groupIfKnown(w *apicache.Reader, key model.GroupKey) *v1alpha1.ResourceGroup {
	if w == nil {
		return nil
	}
	g, err := w.Group(kube.Key{Namespace: key.Namespace, Name: key.Name})
	if err != nil {
		return nil
	}
	return g
}
