package snapshot

import (
	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/lifecycle"
)

// NotApplicable reports whether the owner leaves the resource offline because it is an anyOf alternative that does not apply on
// that node. Such a resource does not count toward the state of its group.
func NotApplicable(r *v1alpha1.Resource) bool {
	return r.Status.State == v1alpha1.ResourceOffline && r.Status.Reason == string(lifecycle.ReasonNotApplicable)
}
