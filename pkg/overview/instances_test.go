package overview

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
)

func TestNextStepOfAnInstance(t *testing.T) {
	for name, tc := range map[string]struct {
		reason     string
		other      v1alpha1.InstanceRole
		want       string
		mayDiscard bool
	}{
		"a bad parameter":                {v1alpha1.InstanceReasonFailed, v1alpha1.RolePrimary, "kubectl quorate logs", false},
		"a broken link":                  {"NotStreaming", v1alpha1.RolePrimary, "kubectl quorate logs", false},
		"an unreachable peer":            {v1alpha1.InstanceReasonRecordNotStored, v1alpha1.RoleReplica, "heartbeat.port", false},
		"diverged data":                  {v1alpha1.InstanceReasonDiverged, v1alpha1.RolePrimary, "copy what you need from a", true},
		"foreign data without a primary": {v1alpha1.InstanceReasonForeignData, v1alpha1.RoleStopped, "may be the only copy", true},
	} {
		t.Run(name, func(t *testing.T) {
			r := &v1alpha1.Resource{Status: v1alpha1.ResourceStatus{Instances: []v1alpha1.ResourceInstance{
				{Node: "a", InstanceStatus: v1alpha1.InstanceStatus{Role: v1alpha1.RoleStopped, Reason: tc.reason, DataID: "7f3a"}},
				{Node: "b", InstanceStatus: v1alpha1.InstanceStatus{Role: tc.other, Fit: tc.other == v1alpha1.RolePrimary}},
			}}}
			next := instanceFinding(subject{}.on("db", "a"), r, &r.Status.Instances[0], false).Next
			if !strings.Contains(next, tc.want) || strings.Contains(next, "reinitialize") != tc.mayDiscard {
				t.Errorf("the next step is %q; want %q, and reinitialize: %t", next, tc.want, tc.mayDiscard)
			}
		})
	}
}

func TestInstancesDecideHealth(t *testing.T) {
	type report = v1alpha1.InstanceStatus
	failing := &v1alpha1.ArchiveStatus{Failing: true, Pending: 8, Message: "disk full"}
	for name, tc := range map[string]struct {
		report        report
		offline       bool
		reasons, note string
	}{
		"lag":             {report: report{LagBytes: 64 << 20}, note: "at least 64 MiB behind"},
		"archiving":       {report: report{Archive: &v1alpha1.ArchiveStatus{Pending: 1}}, note: "archiving, at least 1 file pending"},
		"a restore":       {report: report{Restore: &v1alpha1.RestoreStatus{Phase: v1alpha1.RestoreFailed, Message: "no backup"}}, note: "restore failed: no backup"},
		"failing archive": {report: report{Reason: "ArchiveFailing", Archive: failing}, reasons: "ArchiveFailing", note: "fails, at least 8 files pending: disk full"},
		"two problems":    {report: report{Reason: "PendingRestart", Archive: failing}, reasons: "PendingRestart ArchiveFailing"},
		"missing writes":  {report: report{Reason: "MissingWrites", InSync: true}, reasons: "MissingWrites"},
		"while syncing":   {report: report{Reason: "Diverged", Role: v1alpha1.RoleSyncing}, reasons: "Diverged"},
		"while offline":   {report: report{Reason: "Diverged"}, offline: true, reasons: "Diverged"},
		"merely offline":  {report: report{Reason: "InstanceNotReady"}, offline: true},
	} {
		o := large(3, 1)
		if !tc.offline {
			condition(&o.Groups[0].Status.Conditions, v1alpha1.GroupConditionFailoverPossible, "True", v1alpha1.GroupReasonReplicaFit)
		}
		instance := v1alpha1.ResourceInstance{Node: "a", InstanceStatus: tc.report}
		o.Resources[0].Status.Instances = []v1alpha1.ResourceInstance{instance}
		v := Of(o, Options{Now: decisiontest.Now})
		var reasons []string
		for _, f := range v.Findings {
			reasons = append(reasons, f.Reason)
		}
		if strings.Join(reasons, " ") != tc.reasons || (v.Health == Healthy) != (tc.reasons == "") {
			t.Errorf("%s: %s with %q, want %q", name, v.Health, reasons, tc.reasons)
		}
		if note := InstanceNote(&instance); !strings.Contains(note, tc.note) || InSync(&instance) != "no" {
			t.Errorf("%s: got the note %q and in sync: %s, want %q and no", name, note, InSync(&instance), tc.note)
		}
	}
}
