package status

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/model"
)

// OwnerDownSuffix ends the message that OwnerDown wrote in earlier releases.
const OwnerDownSuffix = ", which is not in the quorate view any more"

const ownerDownSuffix = ", which is down"

// IsOwnerDownMessage reports whether OwnerDown, of any release, wrote the message.
func IsOwnerDownMessage(message string) bool {
	return problem.IsOwnerDown(message)
}

// OwnerLeft reports whether the node that wrote the resource's state has left the view. owner is that node, or nil if it was deleted.
func OwnerLeft(r *v1alpha1.Resource, owner *v1alpha1.Node, view *model.View) bool {
	switch r.Status.State {
	case "", v1alpha1.ResourceOffline, v1alpha1.ResourceUnknown:
		return false
	case v1alpha1.ResourceOnline, v1alpha1.ResourceOnlinePending, v1alpha1.ResourceOfflinePending, v1alpha1.ResourceFailed:
	}
	if view == nil || r.Status.Node == "" {
		return false
	}
	return owner == nil || !view.Has(model.NodeID(owner.Status.ID))
}

// OwnerDown returns the status of a resource whose owner has left the view: Unknown, at the epoch of the assignment that followed.
func OwnerDown(r *v1alpha1.Resource, epoch model.Epoch, now time.Time) *v1alpha1.ResourceStatus {
	st := r.Status.DeepCopy()
	st.Message = bounded(fmt.Sprintf("%s was %s on %s", r.Name, st.State, st.Node) + ownerDownSuffix)
	st.State, st.Node, st.Reason = v1alpha1.ResourceUnknown, "", v1alpha1.ResourceReasonOwnerDown
	st.Epoch = max(st.Epoch, int64(epoch))
	st.LastTransitionTime = &metav1.MicroTime{Time: now.Truncate(time.Microsecond)}
	st.OnlineSince = nil
	return st
}
