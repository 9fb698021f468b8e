package snapshot

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

// NodeSelector parses the group's nodeSelector. A group without one selects every node. An invalid one selects none, and is an error.
func NodeSelector(g *v1alpha1.ResourceGroup) (labels.Selector, error) {
	if g == nil || g.Spec.NodeSelector == nil {
		return labels.Everything(), nil
	}
	standard := &metav1.LabelSelector{MatchLabels: map[string]string{}}
	for key, value := range g.Spec.NodeSelector.MatchLabels {
		standard.MatchLabels[key] = string(value)
	}
	for _, e := range g.Spec.NodeSelector.MatchExpressions {
		standard.MatchExpressions = append(standard.MatchExpressions,
			metav1.LabelSelectorRequirement{Key: e.Key, Operator: metav1.LabelSelectorOperator(e.Operator), Values: e.Values})
	}
	selector, err := metav1.LabelSelectorAsSelector(standard)
	if err != nil {
		return labels.Nothing(), err
	}
	return selector, nil
}

// AllowedOwners is PossibleOwners, limited to the nodes that the group's nodeSelector matches. nil means every node, and an empty
// list means none. The group may be nil.
func AllowedOwners(g *v1alpha1.ResourceGroup, resources []*v1alpha1.Resource, nodes []*v1alpha1.Node) []string {
	possible := PossibleOwners(resources)
	selector, _ := NodeSelector(g) // validation reports the error
	if selector.Empty() {
		return possible
	}
	allowed := []string{}
	for _, n := range nodes {
		if (possible == nil || slices.Contains(possible, n.Name)) && selector.Matches(labels.Set(n.Labels)) {
			allowed = append(allowed, n.Name)
		}
	}
	return allowed
}

// HasInstance reports whether the node should have instances of the group's promotable resources: it is a possible owner of all
// the group's resources, and matches its last accepted nodeSelector. An edit that is refused, or not yet examined, stops no instance.
func HasInstance(g *v1alpha1.ResourceGroup, resources []*v1alpha1.Resource, node *v1alpha1.Node) bool {
	if g != nil {
		g = AsLastAccepted(g)
	}
	if g != nil && IsControlPlane(g) {
		// Its server stays pinned until its data is on the replicated disk, which needs both instances first.
		resources = slices.DeleteFunc(slices.Clone(resources), func(r *v1alpha1.Resource) bool { return !r.Spec.Promotable() })
	}
	allowed := AllowedOwners(g, resources, []*v1alpha1.Node{node})
	return allowed == nil || slices.Contains(allowed, node.Name)
}

// addPlacement adds the group's placement rules and its instances. group.Assignment and group.Reports must be set.
func addPlacement(group *model.Group, g *v1alpha1.ResourceGroup, resources []*v1alpha1.Resource, f *facts) {
	group.PreferredFaultDomain = g.Spec.PreferredFaultDomain
	if g.Spec.NodeSelector != nil {
		selector, _ := NodeSelector(g) // validation reports the error
		group.PossibleOwners, group.NodeSelector = AllowedOwners(g, resources, f.nodes), selector.String()
	}
	for _, a := range g.Spec.Affinity {
		group.Affinity = append(group.Affinity, model.Affinity{
			Group:    model.GroupKey{Namespace: g.Namespace, Name: a.Group},
			Required: a.Policy != v1alpha1.AffinityPreferred, Instance: a.With == v1alpha1.AffinityWithInstance,
		})
	}
	addInstances(group, resources, f)
}
