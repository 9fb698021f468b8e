package snapshot

import (
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

// LastAccepted returns the last spec of the resource that the manager accepted, or nil if none is known. A manager of an earlier
// release updates only the condition Accepted, so status.accepted counts only if it agrees with that condition.
func LastAccepted(r *v1alpha1.Resource) *v1alpha1.AcceptedResource {
	record, c := r.Status.Accepted, meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionAccepted)
	switch {
	case c == nil, record != nil && record.Generation == c.ObservedGeneration, fallbackReason(r) != "":
		return record
	case c.Status == metav1.ConditionTrue && c.ObservedGeneration == r.Generation && r.Spec.DecodeError == "":
		return &v1alpha1.AcceptedResource{Generation: r.Generation, Spec: r.Spec}
	}
	return nil
}

// fallbackReason is the reason of the condition LastAcceptedSpec, if that belongs to the manager's latest verdict.
func fallbackReason(r *v1alpha1.Resource) string {
	accepted := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionAccepted)
	c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionLastAcceptedSpec)
	if c == nil || accepted == nil || accepted.Status != metav1.ConditionFalse || c.ObservedGeneration != accepted.ObservedGeneration {
		return ""
	}
	return c.Reason
}

// LeftOut reports whether the manager has never accepted the resource and runs its group without it.
func LeftOut(r *v1alpha1.Resource) bool { return fallbackReason(r) == v1alpha1.ReasonNeverAccepted }

// InEffect returns the resource with its last accepted spec and that spec's generation. To the reader, an edit that is not accepted
// looks like one that has not reached its cache yet.
func InEffect(r *v1alpha1.Resource) *v1alpha1.Resource {
	if r.Status.Accepted == nil {
		return r
	}
	record := LastAccepted(r)
	if record == nil || record.Generation == r.Generation && fallbackReason(r) == "" {
		return r
	}
	c := *r
	c.Spec, c.Generation = record.Spec, record.Generation
	return &c
}

// Examined reports whether the manager has validated this generation of the resource.
func Examined(r *v1alpha1.Resource) bool {
	c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionAccepted)
	return c != nil && c.ObservedGeneration >= r.Generation
}

// Usable reports whether a host may act on the spec of a resource that InEffect returned.
func Usable(r *v1alpha1.Resource) bool {
	if !Examined(r) || r.Spec.DecodeError != "" {
		return false
	}
	if reason := fallbackReason(r); reason != "" {
		return reason == v1alpha1.ReasonChangeRefused && r.Status.Accepted != nil && r.Status.Accepted.Generation == r.Generation
	}
	// A missing dependency keeps only its dependents offline; the group's state machine enforces that.
	c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionAccepted)
	return c.Status == metav1.ConditionTrue || c.Reason == v1alpha1.ResourceReasonMissingDependency
}

// GroupUsable reports whether a host may start the group: the manager has not refused it, or runs it on its last accepted spec.
func GroupUsable(g *v1alpha1.ResourceGroup) bool {
	// A manager of an earlier release keeps the condition LastAcceptedSpec as it is, but drops status.accepted.
	return !meta.IsStatusConditionFalse(g.Status.Conditions, v1alpha1.ConditionAccepted) ||
		g.Status.Accepted != nil && meta.IsStatusConditionTrue(g.Status.Conditions, v1alpha1.ConditionLastAcceptedSpec)
}

// AsLastAccepted returns the group with its last accepted spec, or unchanged if it has none. The current desiredState and maintenance
// still apply, so that an operator can stop or freeze a group whose edit is refused.
func AsLastAccepted(g *v1alpha1.ResourceGroup) *v1alpha1.ResourceGroup {
	if g.Status.Accepted == nil {
		return g
	}
	c := *g
	c.Spec = g.Status.Accepted.Spec
	c.Spec.DesiredState, c.Spec.Maintenance = g.Spec.DesiredState, g.Spec.Maintenance
	c.Spec.DeletionProtection = g.Spec.DeletionProtection
	return &c
}

// sameAccepted reports whether two versions of a resource have the same last accepted generation.
func sameAccepted(a, b *v1alpha1.Resource) bool {
	x, y := a.Status.Accepted, b.Status.Accepted
	return x == y || x != nil && y != nil && x.Generation == y.Generation
}
