package resource

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// letGo says that a resource which was moved to another group is offline in the old one, where no owner is left that could say it: the new
// group waits for that.
func (r *Reconciler) letGo(ctx context.Context, at *pass, res *v1alpha1.Resource) (*v1alpha1.Resource, error) {
	if !snapshot.HeldByOther(res) {
		return res, nil
	}
	old := at.Group(model.GroupKey{Namespace: res.Namespace, Name: res.Status.GroupName})
	if !snapshot.LetGo(res, old) {
		return res, nil
	}
	written := res.DeepCopy()
	st := &written.Status
	// The next owner uses server-side apply, which would leave a message of the manager in place as a warning.
	st.Message = ""
	st.State, st.Node, st.Reason, st.OnlineSince, st.Restarts = v1alpha1.ResourceOffline, "", v1alpha1.ResourceReasonLeftGroup, nil, 0
	if old != nil && res.Spec.Promotable() {
		// An owner may have written a replication record without ever reporting the resource. The new group's epochs
		// start above this one, so that its records are the newer ones (O7).
		st.Epoch = old.Status.Assignment.Epoch
	}
	st.LastTransitionTime = &metav1.MicroTime{Time: at.now.Truncate(time.Microsecond)}
	if err := r.Client.Status().Patch(ctx, written, client.MergeFromWithOptions(res, client.MergeFromWithOptimisticLock{})); err != nil {
		return res, describe("completing the group change of", res, err)
	}
	return written, nil
}
