package overview

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nearest"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Inventory holds objects regardless of their cluster.
type Inventory struct {
	// Clusters are the names of all Clusters.
	Clusters []string
	Quorums  []*v1alpha1.QuorumConfig
	Nodes    []*v1alpha1.Node
	// Groups must include every existing group that one of the Resources names.
	Groups    []*v1alpha1.ResourceGroup
	Resources []*v1alpha1.Resource
}

// Orphans returns a finding for each object that names a missing Cluster or group. They are notices, because such an
// object is not part of any cluster and so does not affect a cluster's health.
func (in *Inventory) Orphans() []Finding {
	var list []Finding
	check := func(kind, namespace, name, field, cluster string) {
		if !slices.Contains(in.Clusters, cluster) {
			s := subject{Step: Step{Namespace: namespace, Detail: field}}.as(kind, name)
			hint := nearest.Hint(cluster, in.Clusters)
			message := fmt.Sprintf("%s names Cluster %q, which does not exist%s", field, cluster, hint)
			list = append(list, s.has(problem.Group.Variant(v1alpha1.ReasonClusterNotFound, "Orphan"), message))
		}
	}
	for _, q := range in.Quorums {
		check("QuorumConfig", "", q.Name, "metadata.name", q.Name)
	}
	for _, n := range in.Nodes {
		check("Node", "", n.Name, "spec.clusterName", n.Spec.ClusterName)
	}
	groups := make(map[model.GroupKey]bool, len(in.Groups))
	for _, g := range in.Groups {
		if key := snapshot.Key(g); !groups[key] {
			groups[key] = true
			check("ResourceGroup", g.Namespace, g.Name, "spec.clusterName", g.Spec.ClusterName)
		}
	}
	for _, r := range in.Resources {
		// An Online resource still runs in the group of its last accepted spec.
		if !groups[snapshot.GroupKeyOf(r)] && r.Status.State != v1alpha1.ResourceOnline {
			s := subject{Step: Step{Namespace: r.Namespace}}.as("Resource", r.Name)
			message := fmt.Sprintf("spec.groupName names group %q, which does not exist in this namespace", r.Spec.GroupName)
			list = append(list, s.has(problem.Group.Find(v1alpha1.ResourceReasonGroupNotFound), message))
		}
	}
	slices.SortFunc(list, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(a.Reason, b.Reason), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	return list
}
