package validation

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// placementRules checks the groups' node selectors, preferred fault domains and affinities.
func placementRules(s *scope) []Finding {
	var found []Finding
	var waits *groupGraph
	if slices.ContainsFunc(s.Groups, func(g *v1alpha1.ResourceGroup) bool { return len(g.Spec.Affinity) > 0 }) {
		waits = s.graphOf(func(key model.GroupKey) []model.GroupKey { return append(s.leadersOf(key), s.providersOf(key)...) })
	}
	for _, g := range s.Groups {
		found = append(found, s.placementAboveLevel(g)...)
		found = append(found, s.checkSelector(g)...)
		found = append(found, s.checkFaultDomain(g)...)
		if waits != nil {
			found = append(found, s.affinityCycle(g, waits)...)
		}
		for _, a := range g.Spec.Affinity {
			found = append(found, s.checkAffinity(g, a)...)
		}
	}
	return found
}

// placementAboveLevel refuses rules that an older agent would ignore when it decides without the API server.
func (s *scope) placementAboveLevel(g *v1alpha1.ResourceGroup) []Finding {
	var found []Finding
	gate := func(field string, set bool) {
		if set && s.FunctionalLevel() < version.Level2 {
			found = append(found, aboutGroup(g, field, v1alpha1.ResourceReasonFunctionalLevelTooLow, fmt.Sprintf(
				"older agents ignore this field, so it needs functional level %d, and the cluster is at %d: remove the field, or upgrade "+
					"all agents and wait for the level to rise (see the Cluster's condition Upgraded)", version.Level2, s.FunctionalLevel())))
		}
	}
	gate("spec.affinity", len(g.Spec.Affinity) > 0)
	gate("spec.nodeSelector", g.Spec.NodeSelector != nil)
	gate("spec.preferredFaultDomain", g.Spec.PreferredFaultDomain != "")
	// The list is the Cluster's, so an error would disable a group that has not changed.
	if s.Cluster != nil && slices.ContainsFunc(g.Spec.AntiAffinityClasses, s.listedAsRequired) && s.FunctionalLevel() < version.Level2 {
		found = append(found, warn(aboutGroup(g, "spec.antiAffinityClasses", v1alpha1.ResourceReasonFunctionalLevelTooLow, fmt.Sprintf(
			"below functional level %d, an older agent that decides without the manager ignores the Cluster's requiredAntiAffinityClasses: "+
				"upgrade all agents", version.Level2))))
	}
	return found
}

func (s *scope) listedAsRequired(class string) bool {
	return slices.Contains(s.Cluster.Spec.RequiredAntiAffinityClasses, class)
}

// unmeetable reports a rule that no node can meet. It is an error if an edit of a placed group introduces it: the group would
// stay down after its next failover. Otherwise it is a warning, because the cause lies in other objects, which may still change.
func unmeetable(g *v1alpha1.ResourceGroup, f Finding, accepted func(*v1alpha1.ResourceGroupSpec) bool) []Finding {
	last := g.Status.Accepted
	f.Warning = !everPlaced(g) || last == nil || accepted(&last.Spec)
	return []Finding{f}
}

func (s *scope) allowedOwners(g *v1alpha1.ResourceGroup) []string {
	return snapshot.AllowedOwners(g, s.resources[snapshot.Key(g)], s.Nodes)
}

func (s *scope) checkSelector(g *v1alpha1.ResourceGroup) []Finding {
	const field = "spec.nodeSelector"
	selector, err := snapshot.NodeSelector(g)
	if err != nil {
		return []Finding{certain(aboutGroup(g, field, v1alpha1.GroupReasonInvalidNodeSelector, "correct the selector: "+err.Error()))}
	}
	if selector.Empty() || len(s.Nodes) == 0 || len(s.allowedOwners(g)) > 0 {
		return nil
	}
	f := aboutGroup(g, field, v1alpha1.GroupReasonInvalidNodeSelector, fmt.Sprintf(
		manual.Commands("no possible owner matches %s: label a node (kubectl label nodes.quorate.io NODE KEY=VALUE), or change the selector"), selector))
	return unmeetable(g, f, func(last *v1alpha1.ResourceGroupSpec) bool {
		return equality.Semantic.DeepEqual(last.NodeSelector, g.Spec.NodeSelector)
	})
}

func (s *scope) checkFaultDomain(g *v1alpha1.ResourceGroup) []Finding {
	const field = "spec.preferredFaultDomain"
	domain := g.Spec.PreferredFaultDomain
	switch {
	case domain == "" || len(s.Nodes) == 0:
		return nil
	case snapshot.Balanced(g):
		return []Finding{warn(aboutGroup(g, field, v1alpha1.ReasonInvalid,
			"has no effect in mode LoadBalanced, where the group runs on every eligible node: use nodeSelector to select the nodes"))}
	}
	owners := s.allowedOwners(g)
	if slices.ContainsFunc(s.Nodes, func(n *v1alpha1.Node) bool {
		return n.Spec.FaultDomain == domain && (owners == nil || slices.Contains(owners, n.Name))
	}) {
		return nil
	}
	return []Finding{warn(aboutGroup(g, field, v1alpha1.GroupReasonUnknownFaultDomain,
		fmt.Sprintf("no possible owner is in fault domain %q: set spec.faultDomain of its Nodes, or correct the name", domain)))}
}

func (s *scope) checkAffinity(g *v1alpha1.ResourceGroup, a v1alpha1.GroupAffinity) []Finding {
	const field = "spec.affinity"
	switch {
	case a.Group == g.Name:
		return []Finding{certain(aboutGroup(g, field, v1alpha1.GroupReasonInvalidAffinity, "must not name the group itself"))}
	case snapshot.Balanced(g):
		return []Finding{certain(aboutGroup(g, field, v1alpha1.GroupReasonInvalidAffinity,
			"a group of mode LoadBalanced runs on every eligible node and cannot follow "+a.Group+": use nodeSelector to select the nodes"))}
	}
	reason, message := s.affinityObstacle(g, a)
	f := aboutGroup(g, field, reason, message)
	if s.groups[model.GroupKey{Namespace: g.Namespace, Name: a.Group}] == nil {
		f = f.missing("ResourceGroup", a.Group)
	}
	switch {
	case reason == "":
		return nil
	case a.Policy == v1alpha1.AffinityPreferred:
		return []Finding{warn(f)}
	default:
		return unmeetable(g, f, func(last *v1alpha1.ResourceGroupSpec) bool {
			return slices.Contains(last.Affinity, a) && (reason != v1alpha1.GroupReasonAffinityConflict ||
				slices.Equal(last.AntiAffinityClasses, g.Spec.AntiAffinityClasses) && equality.Semantic.DeepEqual(last.NodeSelector, g.Spec.NodeSelector))
		})
	}
}

// affinityObstacle says why no node can meet the affinity. The reason is empty if one can.
func (s *scope) affinityObstacle(g *v1alpha1.ResourceGroup, a v1alpha1.GroupAffinity) (reason, message string) {
	key := model.GroupKey{Namespace: g.Namespace, Name: a.Group}
	other := s.groups[key]
	if other == nil {
		return v1alpha1.GroupReasonInvalidAffinity,
			fmt.Sprintf("cluster %s has no group %q in namespace %s: create it, or correct the name", s.Name, a.Group, g.Namespace)
	}
	instance := a.With == v1alpha1.AffinityWithInstance
	if instance && !slices.ContainsFunc(s.resources[key], func(r *v1alpha1.Resource) bool { return r.Spec.Promotable() }) {
		return v1alpha1.GroupReasonInvalidAffinity, "group " + a.Group + " has no promotable resource, and so no instances: use with: Owner"
	}
	if class := s.separatingClass(g, other); class != "" && !instance {
		return v1alpha1.GroupReasonAffinityConflict,
			fmt.Sprintf("the required anti-affinity class %s keeps the group away from %s: remove the class or the affinity", class, a.Group)
	}
	ours, theirs := s.allowedOwners(g), s.allowedOwners(other)
	if len(ours) > 0 && len(theirs) > 0 && !slices.ContainsFunc(ours, func(n string) bool { return slices.Contains(theirs, n) }) {
		return v1alpha1.GroupReasonAffinityConflict, fmt.Sprintf("the group may run on [%s], and %s only on [%s]: change possibleOwners or nodeSelector",
			strings.Join(ours, ", "), a.Group, strings.Join(theirs, ", "))
	}
	return "", ""
}

// separatingClass returns a required anti-affinity class that both groups have, or "".
func (s *scope) separatingClass(a, b *v1alpha1.ResourceGroup) string {
	if s.Cluster == nil {
		return ""
	}
	for _, class := range a.Spec.AntiAffinityClasses {
		required := s.Cluster.Spec.AntiAffinity == v1alpha1.AntiAffinityRequired || s.listedAsRequired(class)
		if required && slices.Contains(b.Spec.AntiAffinityClasses, class) {
			return class
		}
	}
	return ""
}

// affinityCycle finds groups that would wait for each other: a follower waits for its leader's node, and a dependent group for
// its provider. Instances run without an owner, so an affinity with them closes no cycle.
func (s *scope) affinityCycle(g *v1alpha1.ResourceGroup, waits *groupGraph) []Finding {
	cycle := waits.cycle(snapshot.Key(g))
	text, byAffinity := g.Name, false
	for i := 1; i < len(cycle); i++ {
		verb := " depends on "
		if slices.Contains(s.leadersOf(cycle[i-1]), cycle[i]) {
			verb, byAffinity = " requires affinity with ", true
		}
		if i > 1 {
			text += ", which"
		}
		text += verb + cycle[i].Name
	}
	if !byAffinity {
		return nil // groupCycles reports a cycle of dependencies alone
	}
	return []Finding{aboutGroup(g, "spec.affinity", v1alpha1.GroupReasonAffinityCycle,
		text+", so none of them can start: remove one of these rules; an affinity is needed in only one direction")}
}

// leadersOf returns the other groups whose owner or members the group requires.
func (s *scope) leadersOf(key model.GroupKey) []model.GroupKey {
	g := s.groups[key]
	if g == nil {
		return nil
	}
	var keys []model.GroupKey
	for _, a := range g.Spec.Affinity {
		if a.Policy != v1alpha1.AffinityPreferred && a.With != v1alpha1.AffinityWithInstance && a.Group != g.Name {
			keys = append(keys, model.GroupKey{Namespace: key.Namespace, Name: a.Group})
		}
	}
	return keys
}
