package metrics

import (
	"cmp"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/replication"
	"github.com/quorate/quorate/pkg/model"
)

var (
	groupFailoverPossible = desc("quorate_group_failover_possible",
		"1 while a replica of the promotable group may be promoted automatically.", "cluster", "namespace", "group")
	groupFitReplica = desc("quorate_group_has_fit_replica",
		"1 while a node other than the primary is fit for promotion, at least by a move.", "cluster", "namespace", "group")
	groupPrimary = desc("quorate_group_has_primary",
		"1 while each promotable resource of the group that should be online has a primary.", "cluster", "namespace", "group")

	instanceRole = desc("quorate_instance_role",
		"1 for the current role of the instance.", "cluster", "namespace", "group", "resource", "node", "role")
	instanceFit = desc("quorate_instance_fit",
		"1 while the instance is promoted or may be promoted.", "cluster", "namespace", "group", "resource", "node")
	instanceInSync = desc("quorate_instance_in_sync",
		"1 while the instance is in the in-sync set.", "cluster", "namespace", "group", "resource", "node")
	instanceProgress = desc("quorate_instance_sync_progress_ratio",
		"Progress of the copy from the primary; present only while the role is Syncing.", "cluster", "namespace", "group", "resource", "node")
	instanceForced = desc("quorate_instance_forced_promotion_timestamp_seconds",
		"Unix time of the resource's latest forced promotion if it promoted this instance, otherwise 0.",
		"cluster", "namespace", "group", "resource", "node")
	instanceLag = desc("quorate_instance_lag_bytes",
		"Log that a PostgreSQL replica has not applied yet, rounded down to a power of two.", "cluster", "namespace", "group", "resource", "node")
	instanceArchiveFailing = desc("quorate_instance_archive_failing",
		"1 while the primary's log archiving fails or hangs, or the archive has a gap.", "cluster", "namespace", "group", "resource", "node")
	instanceArchivePending = desc("quorate_instance_archive_pending_files",
		"Files that wait to be archived, rounded down to a power of two.", "cluster", "namespace", "group", "resource", "node")

	instanceDescs = []*prometheus.Desc{
		groupFailoverPossible, groupFitReplica, groupPrimary, instanceRole, instanceFit, instanceInSync, instanceProgress, instanceForced,
		instanceLag, instanceArchiveFailing, instanceArchivePending,
	}
)

// roleUnknown exists only in metrics: the status has no role for a node that does not report.
const roleUnknown v1alpha1.InstanceRole = "Unknown"

var instanceRoles = []v1alpha1.InstanceRole{v1alpha1.RoleStopped, v1alpha1.RoleSyncing, v1alpha1.RoleReplica, v1alpha1.RolePrimary, roleUnknown}

// promotableGroupSamples emits the series of the groups that should have a primary.
func promotableGroupSamples(o *Objects, groups map[groupKey]*v1alpha1.ResourceGroup, emit Emit) {
	lacksPrimary := map[*v1alpha1.ResourceGroup]bool{}
	for i := range o.Resources {
		r := &o.Resources[i]
		if g := groups[groupKey{r.Namespace, r.Spec.GroupName}]; len(r.Status.Instances) > 0 && replication.Wanted(g, r) {
			lacksPrimary[g] = lacksPrimary[g] || replication.Set(r.Status.Instances).Primary() == nil
		}
	}
	for g, lacks := range lacksPrimary {
		c := cmp.Or(meta.FindStatusCondition(g.Status.Conditions, v1alpha1.GroupConditionFailoverPossible), &metav1.Condition{})
		possible := c.Status == metav1.ConditionTrue
		fit := possible || c.Reason == v1alpha1.GroupReasonManualFailover || c.Reason == string(model.ReasonMaintenance)
		emit(groupFailoverPossible, truth(possible), g.Spec.ClusterName, g.Namespace, g.Name)
		emit(groupFitReplica, truth(fit), g.Spec.ClusterName, g.Namespace, g.Name)
		emit(groupPrimary, truth(!lacks), g.Spec.ClusterName, g.Namespace, g.Name)
	}
}

func instanceSamples(r *v1alpha1.Resource, cluster string, emit Emit) {
	forced := replication.Set(r.Status.Instances).LastForced()
	for at := range r.Status.Instances {
		i := &r.Status.Instances[at]
		labels := []string{cluster, r.Namespace, r.Spec.GroupName, r.Name, i.Node}
		stateSet(emit, instanceRole, instanceRoles, cmp.Or(i.Role, roleUnknown), labels...)
		emit(instanceFit, truth(i.Fit), labels...)
		emit(instanceInSync, truth(i.InSync), labels...)
		if i.Role == v1alpha1.RoleSyncing {
			emit(instanceProgress, float64(i.SyncPercent)/100, labels...)
		}
		if i.Role == v1alpha1.RoleReplica && r.Spec.PostgreSQL != nil {
			emit(instanceLag, float64(i.LagBytes), labels...)
		}
		if i.Archive != nil {
			emit(instanceArchiveFailing, truth(i.Archive.Failing), labels...)
			emit(instanceArchivePending, float64(i.Archive.Pending), labels...)
		}
		var forcedAt float64
		if forced != nil && forced.Node == i.Node {
			forcedAt = float64(forced.Time.Unix())
		}
		emit(instanceForced, forcedAt, labels...)
	}
}
