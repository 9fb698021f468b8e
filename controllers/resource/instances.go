package resource

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/controllers/chronicle"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/status"
)

// detailInterval is the minimum time between writes that change only the details of a resource's instances.
const detailInterval = 5 * time.Second

// copyInstances writes status.instances from the nodes' reports. If it defers the write, it returns when to try again.
func (r *Reconciler) copyInstances(ctx context.Context, at *pass, res *v1alpha1.Resource) (*v1alpha1.Resource, time.Duration, error) {
	if !res.Spec.Promotable() {
		return res, 0, nil
	}
	before := res.Status.Instances
	after := at.steps.Instances(res, at.siblings(snapshot.GroupKeyOf(res)))
	if equality.Semantic.DeepEqual(before, after) {
		return res, 0, nil
	}
	if wait := r.instanceWrites.left(res.UID, at.now); wait > 0 && slices.EqualFunc(before, after, sameButDetails) {
		return res, wait, nil
	}
	written := res.DeepCopy()
	written.Status.Instances = after
	// The lock keeps a stale cache from repeating the Events.
	if err := r.Client.Status().Patch(ctx, written, client.MergeFromWithOptions(res, client.MergeFromWithOptimisticLock{})); err != nil {
		return res, 0, describe("writing the instances of", res, err)
	}
	r.instanceWrites.note(res.UID, at.now)
	chronicle.Emit(r.Recorder, written, status.InstanceEvents(before, after))
	return written, 0, nil
}

func sameButDetails(a, b v1alpha1.ResourceInstance) bool {
	a.InstanceStatus, b.InstanceStatus = snapshot.WithoutBacklog(a.InstanceStatus), snapshot.WithoutBacklog(b.InstanceStatus)
	a.SyncPercent, a.Message, a.Position, a.Score = b.SyncPercent, b.Message, b.Position, b.Score
	return equality.Semantic.DeepEqual(a, b)
}

// writeTimes remembers the writes of the last detailInterval. The zero value is ready to use.
type writeTimes struct {
	mu   sync.Mutex
	last map[types.UID]time.Time
}

// left is the time until the next write is due.
func (w *writeTimes) left(uid types.UID, now time.Time) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.last[uid].Add(detailInterval).Sub(now)
}

func (w *writeTimes) note(uid types.UID, now time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.last == nil {
		w.last = map[types.UID]time.Time{}
	}
	maps.DeleteFunc(w.last, func(_ types.UID, at time.Time) bool { return now.Sub(at) >= detailInterval })
	w.last[uid] = now
}
