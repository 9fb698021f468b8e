package resource

import (
	"context"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/status"
)

const (
	// patience is how long an assignment to a node is awaited before a dead owner's word is struck out.
	patience = 500 * time.Millisecond
	// ownersPatience is how long the next owner is given to report by itself: in a failover it is quicker, and no write is needed. With a thousand
	// groups at once it is not, and each write more keeps the assignments of others waiting.
	ownersPatience = 30 * time.Second
	// deferredPatience replaces it once the group is online: after a large failover, its owner writes the resources last (J8).
	deferredPatience = 2 * time.Minute
)

// disown strikes out what a dead owner has said: the resource is Unknown, at the epoch of the assignment that followed. Its next owner
// writes at that epoch too and wins: the node is empty, and a write of the owner that comes first makes this one lose its
// resourceVersion.
func (r *Reconciler) disown(ctx context.Context, at *pass, res *v1alpha1.Resource, group *v1alpha1.ResourceGroup) (*v1alpha1.Resource, time.Duration, error) {
	if group == nil || snapshot.Balanced(group) || snapshot.Moving(res) || !status.OwnerLeft(res, at.Node(res.Status.Node), at.view) {
		res, err := r.clearOwnerDown(ctx, res)
		return res, 0, err
	}
	a := snapshot.Assignment(group.Status.Assignment)
	wait := patience
	if a.Node != "" && at.view != nil && member(at.view, a) {
		wait = ownersPatience
		if group.Status.State == v1alpha1.GroupOnline {
			wait = deferredPatience
		}
	}
	if age := at.now.Sub(a.Time); age < wait && int64(a.Epoch) > res.Status.Epoch {
		return res, max(wait-age, time.Millisecond), nil
	}
	written := res.DeepCopy()
	written.Status = *status.OwnerDown(res, a.Epoch, at.now)
	if err := r.Client.Status().Patch(ctx, written, client.MergeFromWithOptions(res, client.MergeFromWithOptimisticLock{})); err != nil {
		return res, 0, describe("recording the failed owner of", res, err)
	}
	return written, 0, nil
}

// clearOwnerDown removes the reason and message of disown once a new owner reports. The owner uses server-side apply, which does not
// remove fields that the manager has set.
func (r *Reconciler) clearOwnerDown(ctx context.Context, res *v1alpha1.Resource) (*v1alpha1.Resource, error) {
	reason, message := res.Status.Reason == v1alpha1.ResourceReasonOwnerDown, status.IsOwnerDownMessage(res.Status.Message)
	if res.Status.Node == "" || res.Status.State == v1alpha1.ResourceUnknown || !reason && !message {
		return res, nil
	}
	written := res.DeepCopy()
	if reason {
		written.Status.Reason = ""
	}
	if message {
		written.Status.Message = ""
	}
	if err := r.Client.Status().Patch(ctx, written, client.MergeFromWithOptions(res, client.MergeFromWithOptimisticLock{})); err != nil {
		return res, describe("clearing the previous owner from", res, err)
	}
	return written, nil
}
