package snapshot

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

// noRecord is the recordVersion of an instance whose node has no replication record.
const noRecord = "none"

// addInstances adds what the agents report about the group's wanted promotable resources. group.PossibleOwners must be set.
func addInstances(group *model.Group, resources []*v1alpha1.Resource, f *facts) {
	for _, r := range resources {
		if !r.Spec.Promotable() || r.Spec.DesiredState == v1alpha1.DesiredOffline || r.DeletionTimestamp != nil {
			continue
		}
		if !group.Promotable {
			group.Promotable = true
			for _, n := range f.nodes {
				if group.PossibleOwners == nil || slices.Contains(group.PossibleOwners, n.Name) {
					group.Instances = append(group.Instances, model.Instance{Node: n.Name, Fit: true, Running: true})
				}
			}
		}
		addReports(group, r, f)
	}
}

// addReports folds the reports about one resource into the group's instances.
func addReports(group *model.Group, r *v1alpha1.Resource, f *facts) {
	reports := make(map[string]*v1alpha1.InstanceStatus, len(f.nodes))
	for _, n := range f.nodes {
		reports[n.Name] = currentInstance(n, r, f.view)
	}
	var notEmpty []string
	for i := range group.Instances {
		if name := group.Instances[i].Node; reports[name] == nil || !reports[name].Empty {
			notEmpty = append(notEmpty, name)
		}
	}
	for i := range group.Instances {
		fold(&group.Instances[i], r.Name, reports[group.Instances[i].Node], notEmpty)
	}
	owner := reports[group.Assignment.Node]
	if owner != nil && !owner.Fit && owner.Role != v1alpha1.RolePrimary &&
		resourceState(r, group.Assignment, group.Reports, f.view) == model.ResourceOnlinePending {
		group.Unpromoted = r.Name
	}
}

// fold adds a node's report about one resource, which may be nil, to the sum of its instances.
func fold(sum *model.Instance, resource string, report *v1alpha1.InstanceStatus, notEmpty []string) {
	if why := whyUnfit(report, notEmpty); why != "" && sum.Fit {
		sum.Fit, sum.Message = false, "Resource "+resource+": "+why
	}
	if report == nil {
		sum.Running = false
		return
	}
	sum.Score += int64(report.Score)
	sum.Manual = sum.Manual || report.ManualFailover && report.Primary != sum.Node
	sum.Running, sum.Broken = sum.Running && runs(report), sum.Broken || broken(report)
}

// currentInstance returns what the node has reported about the resource in its current generation, or nil.
func currentInstance(n *v1alpha1.Node, r *v1alpha1.Resource, view *model.View) *v1alpha1.InstanceStatus {
	agent := n.Status.Agent
	if agent == nil {
		return nil
	}
	generation, member := view.Generation(model.NodeID(n.Status.ID))
	if member && agent.Generation != int64(generation) || !member && agent.Generation < n.Status.Generation {
		return nil
	}
	for i := range agent.Instances {
		if agent.Instances[i].UID == r.Identity() {
			return &agent.Instances[i].InstanceStatus
		}
	}
	return nil
}

// whyUnfit says why an instance may not be promoted, or "". notEmpty are the possible owners that have not reported an empty instance.
func whyUnfit(report *v1alpha1.InstanceStatus, notEmpty []string) string {
	switch {
	case report == nil:
		return "the agent has not reported an instance yet"
	case !report.Fit:
		return cmp.Or(report.Message, report.Reason, "the instance is not ready")
	case report.Empty && cmp.Or(report.RecordVersion, noRecord) == noRecord && len(notEmpty) > 0:
		return "the instance is empty, and there may be data on " + strings.Join(notEmpty, ", ")
	}
	return ""
}

func runs(report *v1alpha1.InstanceStatus) bool {
	return report.Role == v1alpha1.RolePrimary || report.Role == v1alpha1.RoleReplica
}

// broken tells an instance that will stay down from one that is restarting, for example after its demotion.
func broken(report *v1alpha1.InstanceStatus) bool {
	transient := []string{"", v1alpha1.InstanceReasonNotReady, v1alpha1.InstanceReasonOutOfSync}
	return report.Role == v1alpha1.RoleSyncing || !runs(report) && !slices.Contains(transient, report.Reason)
}

// WithoutBacklog returns a report without its lag and its number of unarchived files. Both change constantly under load, and no
// decision depends on them.
func WithoutBacklog(report v1alpha1.InstanceStatus) v1alpha1.InstanceStatus {
	report.LagBytes = 0
	if report.Archive != nil {
		report.Archive = report.Archive.DeepCopy()
		report.Archive.Pending = 0
	}
	return report
}

// WithoutBacklogs returns a shallow copy of an agent's status, with WithoutBacklog applied to its instances.
func WithoutBacklogs(agent *v1alpha1.AgentStatus) *v1alpha1.AgentStatus {
	out := *agent
	out.Instances = slices.Clone(agent.Instances)
	for i := range out.Instances {
		out.Instances[i].InstanceStatus = WithoutBacklog(out.Instances[i].InstanceStatus)
	}
	return &out
}
