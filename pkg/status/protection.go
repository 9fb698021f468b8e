package status

import (
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

// maxProtectedNamespaces is the API's limit on status.protectedNamespaces.
const maxProtectedNamespaces = 4096

// protected reports whether the group's deletion protection is in effect. A deletion that has begun cannot be undone, so it must be
// able to finish.
func protected(g *v1alpha1.ResourceGroup) bool {
	return g != nil && g.Spec.DeletionProtection && g.DeletionTimestamp == nil
}

// protectionCondition marks the resources of a protected group for the admission policy.
func protectionCondition(g *v1alpha1.ResourceGroup, set conditionSet) {
	const condition = v1alpha1.ResourceConditionDeletionProtected
	if !protected(g) {
		meta.RemoveStatusCondition(set.list, condition)
		return
	}
	set.set(condition, metav1.ConditionTrue, condition, "to delete the resource, first set spec.deletionProtection of group "+g.Name+" to false")
}

// protectedNamespaces lists the namespaces of the protected groups for the admission policy.
func protectedNamespaces(groups []*v1alpha1.ResourceGroup) []string {
	var list []string
	for _, g := range groups {
		if protected(g) {
			list = append(list, g.Namespace)
		}
	}
	slices.Sort(list)
	list = slices.Compact(list)
	return list[:min(len(list), maxProtectedNamespaces)]
}
