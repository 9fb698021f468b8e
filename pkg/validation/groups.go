package validation

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

func unknownCluster(s *scope) []Finding {
	if s.Cluster != nil {
		return nil
	}
	var found []Finding
	for _, g := range s.Groups {
		found = append(found, aboutGroup(g, "spec.clusterName", v1alpha1.ReasonClusterNotFound,
			fmt.Sprintf("there is no Cluster %q: create it, or recreate the group with another clusterName", g.Spec.ClusterName)))
	}
	return found
}

func missingGroup(s *scope) []Finding {
	return s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		if s.groups[snapshot.GroupKeyOf(r)] != nil {
			return Finding{}, false
		}
		return aboutResource(r, "spec.groupName", v1alpha1.ResourceReasonGroupNotFound,
			fmt.Sprintf("there is no ResourceGroup %q in namespace %s", r.Spec.GroupName, r.Namespace)).
			missing("ResourceGroup", r.Spec.GroupName), true
	})
}

// unsupported refuses what the API describes and this version does not do, so that nobody waits for it.
func unsupported(s *scope) []Finding {
	return s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		if typespec.Named(r.Spec.Type) != nil {
			return Finding{}, false
		}
		return aboutResource(r, "spec.type", v1alpha1.ResourceReasonTypeNotSupported,
			fmt.Sprintf("this version does not run resources of type %s", r.Spec.Type)), true
	})
}

func noCommonOwner(s *scope) []Finding {
	var found []Finding
	for _, g := range s.Groups {
		resources := s.resources[snapshot.Key(g)]
		owners := snapshot.PossibleOwners(resources)
		if owners == nil {
			continue
		}
		if len(owners) == 0 {
			found = append(found, aboutGroup(g, "resources[].spec.possibleOwners", v1alpha1.GroupReasonNoPossibleOwner,
				"its resources share no possible owner: "+ownerLists(resources)))
			continue
		}
		if len(s.nodes) > 0 && !slices.ContainsFunc(owners, func(n string) bool { return s.nodes[n] }) {
			found = append(found, aboutGroup(g, "resources[].spec.possibleOwners", v1alpha1.GroupReasonNoPossibleOwner,
				fmt.Sprintf("none of its possible owners (%s) is a node of cluster %s: %s", strings.Join(owners, ", "), s.Name, ownerLists(resources))))
		}
	}
	return found
}

func ownerLists(resources []*v1alpha1.Resource) string {
	var lists []string
	for _, r := range resources {
		if len(r.Spec.PossibleOwners) > 0 {
			lists = append(lists, fmt.Sprintf("Resource %s: spec.possibleOwners is [%s]", r.Name, strings.Join(r.Spec.PossibleOwners, ", ")))
		}
	}
	return strings.Join(lists, "; ")
}

// maxListedCycle limits the groups among which a cycle is spelled out. Each of them gets a finding, so the text grows quadratically.
const maxListedCycle = 100

func groupCycles(s *scope) []Finding {
	var found []Finding
	graph := s.graphOf(s.providersOf)
	for _, g := range s.Groups {
		var names []string
		if key := snapshot.Key(g); graph.componentSize(key) > maxListedCycle {
			names = []string{g.Name, graph.nextOnCycle(key)[0].Name, "...", g.Name}
		} else {
			for _, member := range graph.cycle(key) {
				names = append(names, member.Name)
			}
		}
		if names != nil {
			found = append(found, certain(aboutGroup(g, "spec.dependsOn", v1alpha1.GroupReasonDependencyCycle,
				"groups form a dependency cycle: "+strings.Join(names, " -> "))))
		}
	}
	return found
}

// providersOf returns the groups on which a group depends.
func (s *scope) providersOf(key model.GroupKey) []model.GroupKey {
	g := s.groups[key]
	if g == nil {
		return nil
	}
	keys := make([]model.GroupKey, 0, len(g.Spec.DependsOn))
	for _, d := range g.Spec.DependsOn {
		keys = append(keys, model.GroupKey{Namespace: key.Namespace, Name: d.Name})
	}
	return keys
}

func unknownTimeZones(s *scope) []Finding {
	var found []Finding
	for _, g := range s.Groups {
		window := g.Spec.Failback.Window
		if window == nil || window.TimeZone == "" {
			continue
		}
		if _, err := time.LoadLocation(window.TimeZone); err != nil {
			found = append(found, certain(aboutGroup(g, "spec.failback.window.timeZone", v1alpha1.ReasonInvalid,
				fmt.Sprintf("unknown time zone %q: use an IANA name such as Europe/Berlin", window.TimeZone))))
		}
	}
	return found
}

// unknownNames only warns: a preferred owner may join later, or have left for good, and neither may keep a group from running. The
// exception is an edit that makes a placed group depend on an unknown one: the group would stay down after its next failover.
func unknownNames(s *scope) []Finding {
	var found []Finding
	for _, g := range s.Groups {
		for _, name := range g.Spec.PreferredOwners {
			if len(s.nodes) > 0 && !s.nodes[name] {
				found = append(found, warn(aboutGroup(g, "spec.preferredOwners", v1alpha1.GroupReasonUnknownNode,
					fmt.Sprintf("cluster %s has no node %q", s.Name, name)).missing("Node", name)))
			}
		}
		for _, d := range g.Spec.DependsOn {
			switch last := g.Status.Accepted; {
			case s.groups[model.GroupKey{Namespace: g.Namespace, Name: d.Name}] != nil:
			case everPlaced(g) && last != nil && !slices.Contains(last.Spec.DependsOn, d):
				found = append(found, aboutGroup(g, "spec.dependsOn", v1alpha1.ReasonInvalid,
					fmt.Sprintf("cluster %s has no group %q in namespace %s", s.Name, d.Name, g.Namespace)).
					missing("ResourceGroup", d.Name))
			default:
				found = append(found, warn(aboutGroup(g, "spec.dependsOn", v1alpha1.GroupReasonWaitingForGroup,
					fmt.Sprintf("cluster %s has no group %q in namespace %s: the group waits for it", s.Name, d.Name, g.Namespace)).
					missing("ResourceGroup", d.Name)))
			}
		}
	}
	return append(found, s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		for _, name := range r.Spec.PossibleOwners {
			if len(s.nodes) > 0 && !s.nodes[name] {
				return warn(aboutResource(r, "spec.possibleOwners", v1alpha1.ResourceReasonUnknownNode,
					fmt.Sprintf("cluster %s has no node %q", s.Name, name)).missing("Node", name)), true
			}
		}
		return Finding{}, false
	})...)
}
