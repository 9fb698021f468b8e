package overview

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/snapshot"
)

func controlPlaneFindings(o *snapshot.Objects) []Finding {
	host := o.ControlPlaneHost()
	if host == "" {
		return nil
	}
	s := aboutNode(o, host).as("ResourceGroup", snapshot.ControlPlaneGroup)
	s.Namespace = v1alpha1.SystemNamespace
	return []Finding{s.has(problem.Group.Find("ControlPlanePinned"), "the API runs only on "+host+
		": while that host is down, hosts with quorum still fail workloads over, but you cannot change the cluster")}
}

// concernsControlPlane reports whether the problem is about a resource that the operator cannot edit.
func concernsControlPlane(o *snapshot.Objects, p v1alpha1.AgentProblem) bool {
	return slices.ContainsFunc(o.Resources, func(r *v1alpha1.Resource) bool {
		return snapshot.IsControlPlane(r) && (snapshot.Disk(r) == p.Object || typespec.Concerns(&p, r))
	})
}
