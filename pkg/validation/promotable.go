package validation

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// promotable refuses the settings and edits that no promotable resource supports, whatever its type.
func promotable(s *scope) []Finding {
	return s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		field, reason, message := s.promotableProblem(r)
		return certain(aboutResource(r, field, reason, message)), field != ""
	})
}

func (s *scope) promotableProblem(r *v1alpha1.Resource) (field, reason, message string) {
	last, g := snapshot.LastAccepted(r), s.groups[snapshot.GroupKeyOf(r)]
	switch {
	case last != nil && last.Spec.Promotable() != r.Spec.Promotable():
		return "spec.ocf.promotable", v1alpha1.ReasonInvalid,
			"cannot be added to or removed from an existing resource: delete the resource, which keeps its data, and create it again"
	case !r.Spec.Promotable():
		return "", "", ""
	case !s.mayHaveGroup(r, last):
		return "spec.groupName", v1alpha1.ReasonInvalid, "a promotable resource can change groups only from functional " +
			"level 4 on, while both groups exist and are offline: take them offline, or move the other resources instead"
	case g != nil && snapshot.Balanced(g):
		return "spec.groupName", v1alpha1.ResourceReasonNotShareable,
			fmt.Sprintf("group %s has mode LoadBalanced, but only one instance may be promoted: use a group of mode Failover", g.Name)
	case r.Spec.SeparateMonitor:
		return "spec.separateMonitor", v1alpha1.ReasonInvalid, "the agent itself manages the instances of a promotable resource: remove the field"
	case r.Spec.ClusterAware != nil:
		return "spec.clusterAware", v1alpha1.ReasonInvalid, "a promotable resource has no application socket: remove the field"
	case len(r.Spec.Checkpoints) > 0:
		return "spec.checkpoints", v1alpha1.ReasonInvalid,
			"a promotable resource replicates its own data: remove the field, or set it on another resource of the group"
	}
	return "", "", ""
}

// mayHaveGroup reports whether a promotable resource stays in its group, or changes it while no host can promote it.
// Epochs order its replication records, so the old group must still exist to pass its last epoch on (O7).
func (s *scope) mayHaveGroup(r *v1alpha1.Resource, last *v1alpha1.AcceptedResource) bool {
	if last == nil {
		return !snapshot.HeldByOther(r)
	}
	if last.Spec.GroupName == r.Spec.GroupName {
		return true
	}
	isOffline := func(group string) bool {
		g := s.groups[model.GroupKey{Namespace: r.Namespace, Name: group}]
		return g != nil && g.Spec.DesiredState == v1alpha1.DesiredOffline && stoppedEverywhere(g)
	}
	return s.FunctionalLevel() >= version.Level4 && isOffline(last.Spec.GroupName) && isOffline(r.Spec.GroupName)
}

// tooManyInstances refuses the promotable resources that a node could not report. Unchanged resources go first, then older ones.
func tooManyInstances(s *scope) []Finding {
	var unchanged, changed []*v1alpha1.Resource
	for _, r := range s.Resources {
		if !r.Spec.Promotable() || s.refused[nameOf(r)] {
			continue
		}
		if last := snapshot.LastAccepted(r); last != nil && slices.Equal(last.Spec.PossibleOwners, r.Spec.PossibleOwners) {
			unchanged = append(unchanged, r)
		} else {
			changed = append(changed, r)
		}
	}
	if len(unchanged)+len(changed) <= v1alpha1.MaxAgentInstances {
		return nil
	}
	slices.SortFunc(unchanged, olderFirst)
	slices.SortFunc(changed, olderFirst)
	var found []Finding
	count := map[string]int{}
	for _, r := range slices.Concat(unchanged, changed) {
		nodes := s.instanceNodes(r)
		if i := slices.IndexFunc(nodes, func(n string) bool { return count[n] == v1alpha1.MaxAgentInstances }); i >= 0 {
			found = append(found, aboutResource(r, "spec.possibleOwners", v1alpha1.ResourceReasonTooManyInstances, fmt.Sprintf(
				"%s already has instances of %d promotable resources, which is the limit: name other nodes", nodes[i], v1alpha1.MaxAgentInstances)))
			continue
		}
		for _, n := range nodes {
			count[n]++
		}
	}
	return found
}

// instanceNodes are the nodes that would have an instance of the resource.
func (s *scope) instanceNodes(r *v1alpha1.Resource) []string {
	if owners := snapshot.PossibleOwners(s.resources[snapshot.GroupKeyOf(r)]); owners != nil {
		return owners
	}
	names := make([]string, 0, len(s.Nodes))
	for _, n := range s.Nodes {
		names = append(names, n.Name)
	}
	return names
}
