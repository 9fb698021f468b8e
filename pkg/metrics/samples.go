package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/api/v1alpha1"
)

// Objects are what samples are computed from: all objects of all clusters.
type Objects struct {
	Clusters  []v1alpha1.Cluster
	Quorums   []v1alpha1.QuorumConfig
	Nodes     []v1alpha1.Node
	Groups    []v1alpha1.ResourceGroup
	Resources []v1alpha1.Resource
	// WithoutResourceSeries omits the series of each resource. The standby metrics of the groups still need Resources.
	WithoutResourceSeries bool
}

// Emit takes one sample of a gauge.
type Emit func(desc *prometheus.Desc, value float64, labels ...string)

// Samples tells how everything stands now. The objects are not changed.
func Samples(o *Objects, emit Emit) {
	clusters := make(map[string]*v1alpha1.Cluster, len(o.Clusters))
	for i := range o.Clusters {
		clusters[o.Clusters[i].Name] = &o.Clusters[i]
		clusterSamples(&o.Clusters[i], emit)
		problemSamples(o.of(&o.Clusters[i]), emit)
	}
	for i := range o.Quorums {
		quorumSamples(&o.Quorums[i], emit)
	}
	nodes := make(map[string]*v1alpha1.Node, len(o.Nodes))
	for i := range o.Nodes {
		nodes[o.Nodes[i].Name] = &o.Nodes[i]
		nodeSamples(&o.Nodes[i], emit)
	}
	groups := make(map[groupKey]*v1alpha1.ResourceGroup, len(o.Groups))
	for i := range o.Groups {
		g := &o.Groups[i]
		groups[groupKey{g.Namespace, g.Name}] = g
		groupSamples(g, frozen(g, clusters, nodes), emit)
	}
	standbySamples(o, emit)
	promotableGroupSamples(o, groups, emit)
	if o.WithoutResourceSeries {
		return
	}
	for i := range o.Resources {
		r := &o.Resources[i]
		g, cluster := groups[groupKey{r.Namespace, r.Spec.GroupName}], ""
		if g != nil {
			cluster = g.Spec.ClusterName
		}
		resourceSamples(r, cluster, stale(g), emit)
		instanceSamples(r, cluster, emit)
		if r.Spec.NetworkLoadBalancer != nil {
			balancerSamples(r, g, emit)
		}
	}
}

// Describe gives the descriptions of all that Samples may emit.
func Describe(ch chan<- *prometheus.Desc) {
	for _, list := range [][]*prometheus.Desc{clusterDescs, nodeDescs, groupDescs, standbyDescs, resourceDescs, balancerDescs, instanceDescs} {
		for _, d := range list {
			ch <- d
		}
	}
}

type groupKey struct{ namespace, name string }

// frozen says that maintenance keeps the group as it is: its own, its owner's or its cluster's.
func frozen(g *v1alpha1.ResourceGroup, clusters map[string]*v1alpha1.Cluster, nodes map[string]*v1alpha1.Node) bool {
	c, owner := clusters[g.Spec.ClusterName], nodes[g.Status.Owner]
	return g.Spec.Maintenance || c != nil && c.Spec.Maintenance || owner != nil && owner.Spec.Maintenance
}

func desc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, labels, nil)
}

func truth(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// stateSet emits a sample for each possible state, 1 for the present one: a query for any of them always has an answer.
func stateSet[T ~string](emit Emit, d *prometheus.Desc, states []T, now T, labels ...string) {
	all := append(make([]string, 0, len(labels)+1), labels...)
	all = append(all, "")
	for _, s := range states {
		all[len(labels)] = string(s)
		emit(d, truth(s == now), all...)
	}
}
