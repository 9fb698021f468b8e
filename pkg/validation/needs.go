package validation

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
)

// Needs reports whether r refers to another resource of its group, and so becomes invalid if that resource is deleted.
func Needs(r, other *v1alpha1.Resource) bool {
	if r.Namespace != other.Namespace || r.Spec.GroupName != other.Spec.GroupName || r.Name == other.Name {
		return false
	}
	balancer := r.Spec.NetworkLoadBalancer
	return uses(r, other) || balancer != nil && slices.Contains(balancer.Containers, other.Name)
}
