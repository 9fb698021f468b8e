package autonomy

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// withReports returns the resources with the statuses that the members report. said has the reports by resource identity.
func withReports(o *snapshot.Objects, said map[string][]*v1alpha1.ResourceStatus) []*v1alpha1.Resource {
	balanced := map[model.GroupKey]bool{}
	for _, g := range o.Groups {
		if snapshot.Balanced(g) {
			balanced[snapshot.Key(g)] = true
		}
	}
	resources := slices.Clone(o.Resources)
	for i, r := range resources {
		for _, report := range said[r.Identity()] {
			if balanced[snapshot.GroupKeyOf(r)] {
				resources[i] = withMemberReport(resources[i], report)
			} else {
				resources[i] = withOwnerReport(resources[i], report)
			}
		}
	}
	return resources
}

// withOwnerReport replaces the status of a failover group's resource, unless it is from a later owner.
func withOwnerReport(r *v1alpha1.Resource, report *v1alpha1.ResourceStatus) *v1alpha1.Resource {
	if report.Epoch < r.Status.Epoch {
		return r
	}
	c := *r
	c.Status = *report
	c.Status.Conditions, c.Status.Accepted, c.Status.OriginalUID = r.Status.Conditions, r.Status.Accepted, r.Status.OriginalUID
	return &c
}

// withMemberReport replaces the reporting node's entry in the status of a LoadBalanced group's resource.
func withMemberReport(r *v1alpha1.Resource, report *v1alpha1.ResourceStatus) *v1alpha1.Resource {
	if known := snapshot.OnNode(r, report.Node); known != nil && report.Epoch < known.Epoch {
		return r
	}
	c := *r
	others := slices.DeleteFunc(slices.Clone(r.Status.Members), func(m v1alpha1.ResourceMember) bool { return m.Node == report.Node })
	c.Status.Members = slices.Concat(others, []v1alpha1.ResourceMember{{
		Node: report.Node, Epoch: report.Epoch, ObservedGeneration: report.ObservedGeneration, State: report.State, Reason: report.Reason,
		Message: report.Message, Restarts: report.Restarts, LastTransitionTime: report.LastTransitionTime, OnlineSince: report.OnlineSince,
	}})
	return &c
}

// droppedEpochs returns the epochs of the members whose nodes have no entry afterwards.
func droppedEpochs(before, after []v1alpha1.GroupMember) []int64 {
	var dropped []int64
	for _, m := range before {
		if !slices.ContainsFunc(after, func(o v1alpha1.GroupMember) bool { return o.Node == m.Node }) {
			dropped = append(dropped, m.Epoch)
		}
	}
	return dropped
}

// ReportedResources returns the resources with the statuses that the reports have for them.
func ReportedResources(o *snapshot.Objects, reports []*Report) []*v1alpha1.Resource {
	said := map[string][]*v1alpha1.ResourceStatus{}
	for _, report := range reports {
		for i := range report.Resources {
			r := &report.Resources[i]
			said[r.UID] = append(said[r.UID], &r.Status)
		}
	}
	return withReports(o, said)
}
