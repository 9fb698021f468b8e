package snapshot

import (
	"fmt"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

// Moving says that the resource was moved to another group, of which no owner has had it yet. A group of mode LoadBalanced says of
// none of its resources whose they are.
func Moving(r *v1alpha1.Resource) bool {
	return r.Status.GroupName != "" && r.Status.GroupName != r.Spec.GroupName
}

// HeldByOther says that the owner of its old group may still have a resource that was moved: nobody has released it.
func HeldByOther(r *v1alpha1.Resource) bool { return Moving(r) && !Released(&r.Status) }

// Released reports whether the group that a status names will not start the resource again. The state Offline alone does not show
// that, because an owner that has not seen the change of group may be about to start it (O47).
func Released(s *v1alpha1.ResourceStatus) bool {
	return s.State == v1alpha1.ResourceOffline && s.Reason == v1alpha1.ResourceReasonLeftGroup
}

// Arrived says that an owner of the resource's group may have it at the epoch: it belongs to the group, or the old group has let go of it
// and the epoch is above the old one's. A disk carries the epochs of every group that it was in (rule O7), and no owner speaks of a
// resource at a lower epoch than another did (S5).
func Arrived(r *v1alpha1.Resource, at model.Epoch) bool {
	return !Moving(r) || !HeldByOther(r) && epoch(r.Status.Epoch) < at
}

// LetGo says that no node can have the resource for its old group any more, and none will: the group is gone, which it is only after every
// owner was proven harmless (O11), or it has no owner now, all earlier ones are proven harmless (O2), and later ones are told (Told). A living
// owner says itself that it has taken the resource offline: what it saw when it was given the group may have been older than the move.
func LetGo(r *v1alpha1.Resource, old *v1alpha1.ResourceGroup) bool {
	if old == nil {
		return true
	}
	a := Assignment(old.Status.Assignment)
	return !Balanced(old) && Told(r, old.Status.Departed) && a.Node == "" && a.Epoch > epoch(r.Status.Epoch) && len(a.Unproven) == 0
}

// Farewell is what the status says of a resource whose old group has let go of it (reason LeftGroup), whoever writes it.
func Farewell(r *v1alpha1.Resource) string {
	return fmt.Sprintf("group %s has released the resource to group %s", r.Status.GroupName, r.Spec.GroupName)
}

// mayEndRefusal reports whether an owner has newly reported a resource with a refused edit. A change of group may be waiting for that.
func mayEndRefusal(before, after *v1alpha1.Resource) bool {
	reported := before.Status.GroupName != after.Status.GroupName || before.Status.Epoch != after.Status.Epoch || Released(&before.Status)
	return reported && (!Examined(after) || fallbackReason(after) != "" || Moving(before))
}
