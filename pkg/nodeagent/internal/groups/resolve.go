package groups

import (
	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/monitor"
)

// Resolve returns a resource as the monitor would get it on this node. siblings are all resources of its group.
func Resolve(r *v1alpha1.Resource, siblings []*v1alpha1.Resource, cluster *v1alpha1.Cluster, node *v1alpha1.Node) (monitor.ResourceDesired, error) {
	return resourceOf(r, &groupContext{cluster: cluster, node: node, resources: siblings})
}
