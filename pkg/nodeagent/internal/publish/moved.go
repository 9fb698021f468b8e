package publish

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

// letGo is the last word of this node on a resource that was moved to another group: nil as long as it is not this node's to say, or
// something of it may be here. What the monitor was told last was made in the knowledge that the resource has departed, so nothing starts it
// any more, and the monitor's report does not have it only when nothing of it is left. A group that no node has is the manager's to judge.
func (p *Publisher) letGo(r *v1alpha1.Resource) *v1alpha1.ResourceStatus {
	if !snapshot.HeldByOther(r) {
		return nil
	}
	old := p.without(r)
	if old == nil {
		return nil
	}
	told, known := p.cfg.Source.Applied(old.Group.UID)
	if !known || told.Epoch != old.Running || !snapshot.Told(r, told.Departed) || !p.speaksFor(r, &told) {
		return nil // the reconciler brings this up again
	}
	return &v1alpha1.ResourceStatus{
		ObservedGeneration: r.Status.ObservedGeneration, State: v1alpha1.ResourceOffline, Node: p.cfg.NodeName,
		GroupName: r.Status.GroupName, Epoch: int64(old.Running), Reason: v1alpha1.ResourceReasonLeftGroup,
		Message:            snapshot.Farewell(r),
		Checkpoint:         r.Status.Checkpoint,
		Provisioned:        r.Status.Provisioned,
		LastTransitionTime: &metav1.MicroTime{Time: p.now().Truncate(time.Microsecond)},
	}
}

// releaseRetry is how often a release that must wait is tried again.
const releaseRetry = 500 * time.Millisecond

// release writes the status that letGo has made, or tries again later.
func (p *Publisher) release(
	ctx context.Context, w *apicache.Reader, r *v1alpha1.Resource, gone *v1alpha1.ResourceStatus,
) error {
	if !p.mayRelease(ctx, w, r, gone.Epoch) {
		p.resources.AddAfter(kube.KeyOf(r), releaseRetry)
		return nil
	}
	shown := p.shown(r, false)
	return p.writeIfChanged(ctx, r, kube.KeyOf(r), &shown, *gone, false)
}

// mayRelease reports whether the API server has the old group's epoch, and shows no other holder (O47).
//
// A restore can bring back a change of group after the resource has gone to a third group. The restored assignment is
// then outdated. Policy replaces it only after the roll call, which the holder answers only once the status names it.
// With autonomy, the hosts can replace it earlier, so the end of the roll call is checked too. The order of the reads
// matters.
func (p *Publisher) mayRelease(ctx context.Context, w *apicache.Reader, r *v1alpha1.Resource, epoch int64) bool {
	old, err := w.FreshGroup(ctx, kube.Key{Namespace: r.Namespace, Name: r.Status.GroupName})
	outdated := old != nil && int64(snapshot.Assignment(old.Status.Assignment).Epoch) < epoch
	if err != nil || outdated {
		return false
	}
	answered := p.cfg.RollCallEnded == nil || p.cfg.RollCallEnded(ctx, w)
	return answered && w.ConfirmHolder(ctx, r) == nil
}

// without is the report of the resource's old group, if it runs here and nothing of the resource is here; else nil.
func (p *Publisher) without(r *v1alpha1.Resource) *monitor.GroupReport {
	p.mu.Lock()
	defer p.mu.Unlock()
	var old *monitor.GroupReport
	for _, report := range p.reports {
		if report.Running == 0 {
			continue // all of it is gone, though it still tells what there was
		}
		if contains(report, r.Identity(), func(int) bool { return true }) {
			return nil
		}
		if report.Group.Namespace == r.Namespace && report.Group.Name == r.Status.GroupName {
			old = &report
		}
	}
	return old
}

// speaksFor says that this node, which runs the old group, may say of the resource that it is offline: it is the last that is known to have
// had it, or a later owner, and all before it are proven harmless.
func (p *Publisher) speaksFor(r *v1alpha1.Resource, old *state.Applied) bool {
	if r.Status.Node == p.cfg.NodeName {
		// Its own status may only say that it was waiting for those proofs.
		return int64(old.Epoch) >= r.Status.Epoch && len(old.Desired.Unproven) == 0
	}
	return old.Run && int64(old.Epoch) > r.Status.Epoch && len(old.Desired.Unproven) == 0
}

// mayReplace reports whether this node may write a status. That a resource is offline in one group says nothing about another group
// that holds it. Hiding that holder would let the next group start a second copy (O47).
// A group that does not run here has nothing to say about a resource that has left it.
func mayReplace(r *v1alpha1.Resource, next *v1alpha1.ResourceStatus, groupRuns bool) bool {
	shown := &r.Status
	otherGroup := shown.GroupName != "" && shown.GroupName != next.GroupName
	held := shown.State != "" && shown.State != v1alpha1.ResourceOffline
	hidesHolder := otherGroup && held && next.State == v1alpha1.ResourceOffline
	hasLeft := otherGroup || snapshot.Moving(r) && snapshot.Released(shown)
	return next.Epoch != 0 && !hidesHolder && (groupRuns || !hasLeft)
}
