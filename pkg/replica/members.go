package replica

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// FloorFor returns the lowest epoch of the group that a node may still accept (O6). The assignment of a LoadBalanced group
// only counts the epochs of all its members, so a node's floor is the epoch of its own member.
func FloorFor(g *v1alpha1.ResourceGroup, node string) int64 {
	if a := snapshot.AssignmentFor(g, node); a != nil {
		return a.Epoch
	}
	return 0
}

// hasMembers reports whether the entry is about a LoadBalanced group that has members, or had some.
func (e *Entry) hasMembers(shown *v1alpha1.ResourceGroupStatus) bool {
	return len(e.Status.Members)+len(e.Dropped)+len(shown.Members) > 0
}

// mergedWith is Written for a LoadBalanced group. A manager may have changed some members while the session changed others,
// so each node keeps the member with the higher epoch (J15). A member is removed only if the session dropped that very epoch.
func (e *Entry) mergedWith(shown *v1alpha1.ResourceGroupStatus) *v1alpha1.ResourceGroupStatus {
	merged := e.StatusOver(shown).DeepCopy()
	if theirs := shown.Assignment; theirs != nil && theirs.Epoch > e.epoch() {
		if theirs.ViewID.Number == int64(e.ID.View.Number) && !later(merged.Assignment, theirs) {
			return nil // a later entry of the same view is already written
		}
		merged.Assignment = theirs.DeepCopy()
	}
	if !enforced(ruleMerge) {
		return merged
	}
	for _, theirs := range shown.Members {
		at := slices.IndexFunc(merged.Members, func(m v1alpha1.GroupMember) bool { return m.Node == theirs.Node })
		switch {
		case at < 0 && !slices.Contains(e.Dropped, theirs.Epoch):
			merged.Members = append(merged.Members, theirs)
		case at >= 0 && theirs.Epoch > merged.Members[at].Epoch:
			merged.Members[at] = theirs
		}
	}
	slices.SortFunc(merged.Members, func(a, b v1alpha1.GroupMember) int { return strings.Compare(a.Node, b.Node) })
	return merged
}
