package replica

import (
	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/version"
)

// Extended reports whether the cluster's journal may hold the members of LoadBalanced groups (J15) and power fencing (J16, J17).
func Extended(c *v1alpha1.Cluster) bool {
	return c != nil && c.Status.FunctionalLevel >= version.Level2
}
