package snapshot

import "github.com/quorate/quorate/api/v1alpha1"

// OnlineBefore reports whether a resource's status still says Online for an epoch of its group below the given one.
//
// From functional level 3, an agent reports a group as online only while it has each such resource online. Its report can
// therefore stand in for these statuses until it has written them (J8).
func OnlineBefore(r *v1alpha1.Resource, epoch int64) bool {
	st := &r.Status
	return st.State == v1alpha1.ResourceOnline && st.Epoch < epoch && st.Node != "" && len(st.Members) == 0 && !Moving(r)
}
