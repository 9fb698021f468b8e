package status

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/replication"
)

// failoverCondition sets FailoverPossible on a group that should have instances, and removes it from any other.
func failoverCondition(f *GroupFacts, set conditionSet) {
	verdict := replication.Cluster{Nodes: f.Nodes, View: f.View}.Failover(f.Group, f.Resources, f.Obstacles)
	switch {
	case verdict == nil:
		meta.RemoveStatusCondition(set.list, v1alpha1.GroupConditionFailoverPossible)
	case f.View == nil:
		set.set(v1alpha1.GroupConditionFailoverPossible, metav1.ConditionUnknown, verdict.Reason, verdict.Message)
	default:
		set.set(v1alpha1.GroupConditionFailoverPossible, truth(verdict.Possible), verdict.Reason, verdict.Message)
	}
}

// promotionBlockedEvents reports that a group has begun to wait for an absent node or an operator.
func promotionBlockedEvents(before, after []metav1.Condition) []Event {
	blocked := func(c *metav1.Condition) bool { return c != nil && c.Reason == v1alpha1.GroupReasonPromotionBlocked }
	now := meta.FindStatusCondition(after, v1alpha1.GroupConditionFailoverPossible)
	if !blocked(now) || blocked(meta.FindStatusCondition(before, now.Type)) {
		return nil
	}
	return []Event{warning(v1alpha1.GroupReasonPromotionBlocked, "Observe", now.Message)}
}

// discardCondition shows a request to discard data for as long as its annotation exists.
func discardCondition(r *v1alpha1.Resource, set conditionSet) {
	value := r.Annotations[v1alpha1.DiscardDataAnnotation]
	if value == "" || !r.Spec.Promotable() {
		meta.RemoveStatusCondition(set.list, v1alpha1.ResourceConditionDiscardRequested)
		return
	}
	node, id, _ := strings.Cut(value, "/")
	set.set(v1alpha1.ResourceConditionDiscardRequested, metav1.ConditionTrue, v1alpha1.ResourceReasonDiscardRequested,
		fmt.Sprintf("an operator has allowed %s to overwrite its data with the id %s", node, id))
}

// DiscardEvents reports a request to discard data that is new in a resource's conditions.
func DiscardEvents(before, after []metav1.Condition) []Event {
	was := meta.FindStatusCondition(before, v1alpha1.ResourceConditionDiscardRequested)
	now := meta.FindStatusCondition(after, v1alpha1.ResourceConditionDiscardRequested)
	if now == nil || was != nil && was.Message == now.Message {
		return nil
	}
	return []Event{warning(v1alpha1.ResourceReasonDiscardRequested, "Reinitialize", now.Message)}
}

// InstanceEvents reports a forced promotion, and the replicas that have left or joined the in-sync set.
func InstanceEvents(before, after []v1alpha1.ResourceInstance) []Event {
	var events []Event
	old, set := replication.Set(before), replication.Set(after)
	if forced, known := set.LastForced(), old.LastForced(); forced != nil && (known == nil || known.Time.Before(&forced.Time)) {
		events = append(events, warning("PromotionForced", "Promote", fmt.Sprintf("%s forced the promotion of %s at %s; acknowledged writes may be lost",
			cmp.Or(forced.User, "an operator"), forced.Node, forced.Time.UTC().Format(time.RFC3339))))
	}
	for at := range set {
		now, was := &set[at], old.On(set[at].Node)
		switch {
		case was == nil || was.InSync == now.InSync || now.RecordVersion == "" || now.Primary == now.Node && now.InSync:
		case now.InSync && now.ManualFailover:
			events = append(events, normal("ReplicaInSync", "Observe", now.Node+" is replicating, but not synchronously"))
		case now.InSync:
			events = append(events, normal("ReplicaInSync", "Observe", now.Node+" has joined the in-sync set, and has every acknowledged write"))
		default:
			events = append(events, warning("ReplicaOutOfSync", "Observe",
				strings.TrimSuffix(now.Node+" has left the in-sync set, and is not promoted until it has caught up: "+now.Message, ": ")))
		}
	}
	return events
}
