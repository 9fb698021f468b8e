package validation

import (
	"fmt"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// notShareable refuses what only one node may have in a group that is on many.
func notShareable(s *scope) []Finding {
	return s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		g, why := s.groups[snapshot.GroupKeyOf(r)], s.describe(r).Type.Exclusive
		if g == nil || !snapshot.Balanced(g) || why == "" || snapshot.SharedWriters(r) {
			return Finding{}, false
		}
		// Neither the type nor the mode can be changed.
		return certain(aboutResource(r, "spec.type", v1alpha1.ResourceReasonNotShareable,
			fmt.Sprintf("%s cannot be in group %s, which has mode LoadBalanced and runs on every eligible node: %s", r.Spec.Type, g.Name, why))), true
	})
}

// withoutEffect warns of settings that a group on every node has no use for.
func withoutEffect(s *scope) []Finding {
	var found []Finding
	for _, g := range s.Groups {
		if !snapshot.Balanced(g) {
			continue
		}
		const all = "has no effect in mode LoadBalanced, where the group runs on every eligible node"
		if len(g.Spec.PreferredOwners) > 0 {
			found = append(found, warn(aboutGroup(g, "spec.preferredOwners", v1alpha1.ReasonInvalid,
				all+": use possibleOwners of its resources to select the nodes")))
		}
		if p := g.Spec.Failback.Policy; p != "" && p != v1alpha1.FailbackNever {
			found = append(found, warn(aboutGroup(g, "spec.failback.policy", v1alpha1.ReasonInvalid, all+": a node that returns joins immediately")))
		}
	}
	return found
}
