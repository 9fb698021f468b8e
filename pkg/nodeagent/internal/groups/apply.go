package groups

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

// ownIdentity returns "" unless the group exists and belongs to this cluster.
func (rec *Reconciler) ownIdentity(g *v1alpha1.ResourceGroup) string {
	if g == nil || g.Spec.ClusterName != rec.cfg.Cluster {
		return ""
	}
	return g.Identity()
}

// reconcileGroup does what the group's assignment asks of this node.
func (rec *Reconciler) reconcileGroup(ctx context.Context, w *apicache.Reader, key kube.Key) error {
	g, err := w.Group(key)
	if err != nil {
		return err
	}
	uid := rec.ownIdentity(g)
	if err := rec.forgetOthers(ctx, w, key, uid); err != nil || uid == "" {
		rec.forgetHandOver(key)
		return err
	}
	s := rec.cfg.Membership.Snapshot()
	if s.Self.Generation != rec.loop.begun {
		return nil // everything is looked at again when the new life has begun
	}
	before, known := rec.Applied(uid)
	running, present := rec.loop.running[uid]
	known = known || present
	a := rec.duringHandOver(w, g, snapshot.AssignmentFor(g, rec.cfg.NodeName), s)
	switch rec.duringShutdown(key, judge(a, s, rec.firstValidView(g), known, running)) {
	case lifecycle.VerdictRun:
		if rec.waitsForNamesake(key, uid) || rec.aheadOfJournal(w, g, a) {
			return nil
		}
		if err := rec.confirmSetbacks(ctx, w, g, &before); err != nil {
			return err
		}
		if s.View != nil && s.View.ID != rec.loop.fencingView { // the view has changed since reportFencingFirst
			rec.requeue(false, map[kube.Key]bool{key: true})
			rec.WakeUp()
			return nil
		}
		return rec.runGroup(ctx, w, g, a, before)
	case lifecycle.VerdictStop:
		d := withdrawnOf(g, a)
		d.Image = rec.releasedImage(key)
		return rec.apply(d, key, nil)
	case lifecycle.VerdictOld:
		d := withdrawnOf(g, a)
		d.Epoch++
		return rec.apply(d, key, nil)
	case lifecycle.VerdictWait:
		rec.loop.waiting[key] = true
	case lifecycle.VerdictNone:
	}
	return nil
}

// firstValidView returns the oldest view from which this node accepts an assignment of the group (R10).
//
// A restarted agent does not know when its generation first acted, so a raised epoch or a declined hand-over can look
// outdated. Any view will do for a group that already serves here: no other node has it, and it awaits no proof.
func (rec *Reconciler) firstValidView(g *v1alpha1.ResourceGroup) uint64 {
	for _, r := range rec.cfg.Monitor.Named(g.Namespace, g.Name) {
		held := r.Running != 0 && r.Floor <= r.Running
		if r.Group.UID == g.Identity() && held && (r.Proven == r.Running || r.State == model.GroupOnline) {
			return 0
		}
	}
	return rec.loop.since.number
}

// runGroup runs the group here, as far as the manager has accepted what its resources ask for.
func (rec *Reconciler) runGroup(
	ctx context.Context, w *apicache.Reader, g *v1alpha1.ResourceGroup, a *v1alpha1.Assignment, before state.Applied,
) error {
	around, err := rec.contextOf(w, g)
	if err != nil || around == nil {
		return err
	}
	key := kube.KeyOf(g)
	if name := around.unaccepted(g); name != "" {
		epoch := model.Epoch(a.Epoch)
		if !before.Run || before.Epoch == epoch {
			rec.cfg.Log.V(1).Info("Waiting until the spec is accepted", "group", key, "object", name)
			return nil
		}
		d := before.Desired // the same resources as until now, at the new epoch
		d.Epoch, d.View = epoch, withdrawnOf(g, a).View
		return rec.apply(d, key, before.Generations)
	}
	rec.withholdContested(ctx, w, g, around, &before)
	if around.checkpoints, err = checkpointsOf(w, g, around); err != nil {
		return err
	}
	d, err := desiredOf(g, a, around)
	if err != nil {
		return err
	}
	rec.keepUnproven(&d, &before.Desired, around.resources)
	generations := map[string]int64{}
	for _, r := range around.resources {
		generations[r.Identity()] = r.Generation
	}
	d.Image = rec.releasedImage(key)
	markTakenOver(&d, &before.Desired, rec.justOnline(key), generations)
	if err := rec.apply(d, key, generations); err != nil {
		return err
	}
	rec.noteDeparted(g, d.Epoch)
	return nil
}

// noteDeparted remembers that what the monitor was told of the group has nothing of the resources that were moved from it.
func (rec *Reconciler) noteDeparted(g *v1alpha1.ResourceGroup, at model.Epoch) {
	rec.shared.mu.Lock()
	now, known := rec.shared.known[g.Identity()]
	news := known && now.Epoch == at && len(g.Status.Departed) > 0 && !slices.Equal(now.Departed, g.Status.Departed)
	if news {
		now.Departed = g.Status.Departed
		rec.shared.known[g.Identity()] = now
	}
	rec.shared.mu.Unlock()
	if news {
		rec.cfg.Observer.ResourcesDeparted(g)
	}
}

func (rec *Reconciler) contextOf(w *apicache.Reader, g *v1alpha1.ResourceGroup) (*groupContext, error) {
	cluster, err := w.Cluster(rec.cfg.Cluster)
	if err != nil || cluster == nil {
		return nil, err
	}
	node, err := w.Node(rec.cfg.NodeName)
	if err != nil || node == nil {
		return nil, err
	}
	resources, err := w.Resources(kube.KeyOf(g))
	if err != nil {
		return nil, err
	}
	left, err := w.DepartedResources(kube.KeyOf(g))
	if err != nil {
		return nil, err
	}
	settings := rec.cfg.Membership.Snapshot().Settings
	return &groupContext{cluster: cluster, node: node, resources: resources, left: left, networks: state.NetworkInfo(settings)}, nil
}

// apply tells the monitor what it does not know yet. The guardian hears of it first.
func (rec *Reconciler) apply(d monitor.GroupDesired, key kube.Key, generations map[string]int64) error {
	encoded, err := json.Marshal(d)
	if err != nil {
		return fmt.Errorf("encoding the assignment of %s: %w", key, err)
	}
	content := sha256.Sum256(encoded)
	before, known := rec.Applied(d.Group.UID)
	if known && before.Digest == content && maps.Equal(before.Generations, generations) {
		return nil
	}
	if d.Run {
		rec.cfg.Lease.SetActive(true)
	}
	if err := rec.cfg.Monitor.Apply(d); err != nil {
		var refused *lifecycle.RefusedError
		if errors.As(err, &refused) {
			rec.cfg.Log.Info("The monitor refused an assignment", "group", key, "epoch", d.Epoch, "run", d.Run, "reason", err.Error())
			return nil
		}
		return err
	}
	if !known || before.Epoch != d.Epoch {
		rec.cfg.Log.Info("Assignment", "group", key, "run", d.Run, "epoch", d.Epoch, "unproven", len(d.Unproven))
	}
	rec.shared.mu.Lock()
	rec.shared.known[d.Group.UID] = state.Applied{
		Key: key, Epoch: d.Epoch, Run: d.Run, Digest: content, Desired: d, Generations: generations,
	}
	rec.shared.mu.Unlock()
	rec.announceEdits(&d, before.Generations, generations)
	return nil
}

// announceEdits has observedGeneration published. An edit without a restart causes no report from the monitor.
func (rec *Reconciler) announceEdits(d *monitor.GroupDesired, before, after map[string]int64) {
	for i := range d.Resources {
		r := d.Resources[i].Resource
		edited := before[r.UID] != 0 && before[r.UID] != after[r.UID]
		if edited && rec.cfg.OnEditApplied != nil {
			rec.cfg.OnEditApplied(kube.Key{Namespace: d.Group.Namespace, Name: r.Name})
		}
	}
}

// forgetOthers stops groups of that name with another uid: the object is gone, or was made again. The server is asked first, since
// a cache that lost a watch may not know everything (rule O11).
func (rec *Reconciler) forgetOthers(ctx context.Context, w *apicache.Reader, key kube.Key, uid string) error {
	if w.FromJournal {
		return nil // nothing is deleted while the journal is in use
	}
	for _, r := range rec.cfg.Monitor.Named(key.Namespace, key.Name) {
		other := r.Group.UID
		if other == uid {
			continue
		}
		gone, err := w.GroupDeleted(ctx, key, other)
		if err != nil {
			return err
		}
		if !gone {
			continue
		}
		if err := w.ConfirmCluster(ctx, rec.cfg.Cluster); err != nil {
			return err
		}
		rec.cfg.Log.Info("The ResourceGroup was deleted; stopping its resources", "group", key, "uid", other)
		rec.cfg.Monitor.Forget(other)
		rec.shared.mu.Lock()
		delete(rec.shared.known, other)
		rec.shared.mu.Unlock()
	}
	return nil
}

// Applied returns what the monitor was last told about a group.
func (rec *Reconciler) Applied(uid string) (state.Applied, bool) {
	rec.shared.mu.Lock()
	defer rec.shared.mu.Unlock()
	a, known := rec.shared.known[uid]
	return a, known
}
