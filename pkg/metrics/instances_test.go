package metrics

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestInstanceSamples(t *testing.T) {
	o := objects()
	o.Groups[0].Status.Conditions = []metav1.Condition{
		{Type: v1alpha1.GroupConditionFailoverPossible, Status: metav1.ConditionFalse, Reason: v1alpha1.GroupReasonNoFitReplica},
	}
	db := v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "db"}, Spec: v1alpha1.ResourceSpec{GroupName: "web"}}
	forced := &v1alpha1.ForcedPromotion{Node: "a", Time: metav1.Time{Time: time.Unix(1000, 0)}}
	db.Status.Instances = []v1alpha1.ResourceInstance{
		{Node: "a", InstanceStatus: v1alpha1.InstanceStatus{Role: v1alpha1.RolePrimary, Fit: true, InSync: true, LastForced: forced}},
		{Node: "b", InstanceStatus: v1alpha1.InstanceStatus{Role: v1alpha1.RoleSyncing, SyncPercent: 25, LastForced: forced}},
		{Node: "c", InstanceStatus: v1alpha1.InstanceStatus{Reason: v1alpha1.NodeReasonDown}},
		{Node: "d", InstanceStatus: v1alpha1.InstanceStatus{Role: v1alpha1.RoleReplica, LagBytes: 1 << 20}},
	}
	db.Spec.PostgreSQL = &v1alpha1.PostgreSQL{}
	db.Status.Instances[0].Archive = &v1alpha1.ArchiveStatus{Failing: true, Pending: 8}
	o.Resources = append(o.Resources, db)
	samples := told(o)
	for name, want := range map[string]float64{
		"quorate_group_has_primary[c demo web]":                                1,
		"quorate_group_has_fit_replica[c demo web]":                            0,
		"quorate_group_failover_possible[c demo web]":                          0,
		"quorate_instance_role[c demo web db a Primary]":                       1,
		"quorate_instance_role[c demo web db c Unknown]":                       1,
		"quorate_instance_fit[c demo web db a]":                                1,
		"quorate_instance_in_sync[c demo web db b]":                            0,
		"quorate_instance_sync_progress_ratio[c demo web db b]":                0.25,
		"quorate_instance_forced_promotion_timestamp_seconds[c demo web db a]": 1000,
		"quorate_instance_forced_promotion_timestamp_seconds[c demo web db b]": 0,
		"quorate_instance_lag_bytes[c demo web db d]":                          1 << 20,
		"quorate_instance_archive_failing[c demo web db a]":                    1,
		"quorate_instance_archive_pending_files[c demo web db a]":              8,
	} {
		if got, found := samples[name]; !found || got != want {
			t.Errorf("%s = %v (found: %t), want %v", name, got, found, want)
		}
	}
	if _, found := samples["quorate_instance_lag_bytes[c demo web db c]"]; found {
		t.Error("a node that is down has a lag")
	}
	if _, found := samples["quorate_group_has_primary[c demo balanced]"]; found {
		t.Error("a group without instances has a series, which would fire an alert")
	}
}
