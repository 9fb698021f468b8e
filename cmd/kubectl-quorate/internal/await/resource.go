package await

import (
	"cmp"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// NotReady returns the reason and message of the Ready condition, or "" if it is True or missing.
func NotReady(conditions []metav1.Condition) string {
	c := meta.FindStatusCondition(conditions, v1alpha1.ConditionReady)
	if c == nil || c.Status == metav1.ConditionTrue {
		return ""
	}
	if c.Message == c.Reason {
		return c.Reason
	}
	return strings.Trim(c.Reason+": "+c.Message, ": ")
}

// DescribeResource describes a resource that should be in the group, and reports whether it is in its desired state there.
func DescribeResource(r *v1alpha1.Resource, group string) (text string, there bool) {
	st := &r.Status
	switch {
	case r.Spec.GroupName != group:
		return "spec.groupName is " + r.Spec.GroupName + " again: another user or a GitOps tool reverted it", false
	case r.Spec.DesiredState == v1alpha1.DesiredOffline && !snapshot.HeldByOther(r):
		return "Offline, as desired", true
	case Refused(r) && !runsAsAccepted(r, group):
		accepted := meta.FindStatusCondition(st.Conditions, v1alpha1.ConditionAccepted)
		return accepted.Reason + ": " + accepted.Message, false
	case snapshot.HeldByOther(r):
		return fmt.Sprintf("%s in group %s on %s", st.State, st.GroupName, cmp.Or(st.Node, "no node")), false
	case snapshot.NotApplicable(r) && !snapshot.Moving(r):
		return "Offline: " + st.Message, true
	case snapshot.Moving(r):
		return "offline, waiting for group " + group, false
	case len(st.Members) > 0:
		online := 0
		for i := range st.Members {
			if st.Members[i].State == v1alpha1.ResourceOnline {
				online++
			}
		}
		return fmt.Sprintf("Online on %d of %d nodes", online, len(st.Members)), online == len(st.Members)
	}
	text = cmp.Or(string(st.State), "not online")
	if st.Node != "" {
		text += " on " + st.Node
	}
	if why := strings.Trim(st.Reason+": "+st.Message, ": "); why != "" && st.State != v1alpha1.ResourceOnline {
		text += " (" + why + ")"
	}
	return text, st.State == v1alpha1.ResourceOnline
}

// Refused reports whether the manager has rejected the resource's current spec.
func Refused(r *v1alpha1.Resource) bool {
	c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionAccepted)
	return c != nil && c.Status == metav1.ConditionFalse && c.ObservedGeneration == r.Generation
}

// runsAsAccepted reports whether a resource whose edit is refused runs in the group on its last accepted spec.
func runsAsAccepted(r *v1alpha1.Resource, group string) bool {
	return meta.IsStatusConditionTrue(r.Status.Conditions, v1alpha1.ConditionLastAcceptedSpec) && snapshot.InEffect(r).Spec.GroupName == group
}
