package audit

import (
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestWritesMissing(t *testing.T) {
	type report = v1alpha1.InstanceStatus
	forced := &v1alpha1.ForcedPromotion{Node: "other", Time: metav1.Unix(1000, 0)}
	diverged := func(forced *v1alpha1.ForcedPromotion, left int64) report {
		return report{Reason: v1alpha1.InstanceReasonDiverged, RecordVersion: "2.1", LastForced: forced, OutOfSyncSince: new(metav1.Unix(left, 0))}
	}
	primary := report{Role: v1alpha1.RolePrimary, InSync: true, RecordVersion: "2.1"}
	replica := report{Role: v1alpha1.RoleReplica, InSync: true, RecordVersion: "2.1"}
	for name, tc := range map[string]struct {
		first, second report
		want          Severity
	}{
		"in sync":                           {primary, replica, ""},
		"a primary that is out of sync":     {replica, report{Role: v1alpha1.RolePrimary, RecordVersion: "2.1"}, Violation},
		"an outdated report":                {replica, report{Role: v1alpha1.RolePrimary, RecordVersion: "1.9"}, ""},
		"copies that differ":                {primary, report{Reason: "CopiesDiffer", RecordVersion: "2.1"}, Notice},
		"diverged":                          {primary, diverged(nil, 1000), Notice},
		"diverged without a primary":        {replica, diverged(nil, 1000), ""},
		"diverged by a forced promotion":    {primary, diverged(forced, 1000), ""},
		"diverged after a forced promotion": {primary, diverged(forced, 2000), Notice},
	} {
		w := newWorld(t)
		r := w.resources[0]
		r.Spec.PostgreSQL = &v1alpha1.PostgreSQL{}
		for i, status := range []report{tc.first, tc.second} {
			w.nodes[i].Status.Agent.Instances = []v1alpha1.AgentInstance{{UID: r.Identity(), InstanceStatus: status}}
		}
		w.publish(w.nodes[0].Name, 99, 1, 2, 3)
		var got Severity
		for _, s := range New(Options{}).suspicions(&Look{Objects: &snapshot.Objects{Nodes: w.nodes, Groups: w.groups, Resources: w.resources, Fresh: true}}) {
			if s.finding.Invariant == "S11" {
				got += s.finding.Severity
			}
		}
		if got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func FuzzNotAwaited(f *testing.F) {
	record := ReplicationRecord{Primary: "a", InSync: []string{"a", "b", "c"}, Instances: []string{"a", "b", "c", "d"}}
	known := map[string]string{
		`FIRST 2 ("-", "b", "c")`: "", `FIRST 3 ("b", "c", "d")`: "", `any 2 (B,C)`: "", `3 (*)`: "",
		`FIRST 1 ("b")`: "c", `c`: "b", ``: "b c", `b, c`: "b c", `ANY 1 (b, c)`: "b c", `FIRST 2 (b, c, d)`: "b c", `2 (*)`: "b c",
	}
	for names := range known {
		f.Add(names)
	}
	f.Fuzz(func(t *testing.T, names string) {
		got := (&Primary{StandbyNames: names, Record: record}).notAwaited()
		if want, found := known[names]; found && strings.Join(got, " ") != want {
			t.Errorf("%q: got %q, want %q", names, got, want)
		}
		if !strings.ContainsAny(names, "bB*") && !slices.Contains(got, "b") {
			t.Errorf("%q does not name b, but got %q", names, got)
		}
	})
}
