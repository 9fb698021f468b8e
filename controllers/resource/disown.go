package resource

import (
	"context"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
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
	after := at.steps.Ownership(res)
	if after == nil {
		return res, 0, nil
	}
	doing := "clearing the previous owner from"
	if at.steps.OwnerLeft(res) {
		if wait := awaitNextOwner(at, res, group); wait > 0 {
			return res, wait, nil
		}
		doing = "recording the failed owner of"
	}

	written := res.DeepCopy()
	written.Status = *after
	if err := r.Client.Status().Patch(ctx, written, client.MergeFromWithOptions(res, client.MergeFromWithOptimisticLock{})); err != nil {
		return res, 0, describe(doing, res, err)
	}
	return written, 0, nil
}

// awaitNextOwner returns how much longer the next owner may take to replace a dead owner's report itself, or 0.
func awaitNextOwner(at *pass, res *v1alpha1.Resource, group *v1alpha1.ResourceGroup) time.Duration {
	a := snapshot.Assignment(group.Status.Assignment)
	wait := patience
	if a.Node != "" && at.view != nil && member(at.view, a) {
		wait = ownersPatience
		if group.Status.State == v1alpha1.GroupOnline {
			wait = deferredPatience
		}
	}
	if age := at.now.Sub(a.Time); age < wait && int64(a.Epoch) > res.Status.Epoch {
		return max(wait-age, time.Millisecond)
	}
	return 0
}
