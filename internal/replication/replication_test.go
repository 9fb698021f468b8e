package replication

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/policy"
)

// host is a node with its last report. state is "", "down", "rebooted", "disconnected" or "drained".
type host struct {
	state  string
	report v1alpha1.InstanceStatus
}

func clusterOf(hosts ...host) Cluster {
	c := Cluster{View: &model.View{Quorate: true}}
	for i, h := range hosts {
		n := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: string(rune('a' + i))}}
		n.Status.ID, n.Status.Joins = int32(i+1), 1
		n.Status.Agent = &v1alpha1.AgentStatus{Generation: 1, Instances: []v1alpha1.AgentInstance{{UID: "db", InstanceStatus: h.report}}}
		member := model.ViewMember{Member: model.Member{ID: model.NodeID(i + 1), Generation: 1}, ReachesAPI: h.state != "disconnected"}
		if h.state == "rebooted" {
			member.Generation++
		}
		if c.Nodes = append(c.Nodes, n); h.state != "down" {
			c.View.Members = append(c.View.Members, member)
		}
	}
	return c
}

func TestInstancesAndVerdict(t *testing.T) {
	fit := func(role v1alpha1.InstanceRole, version, primary string) v1alpha1.InstanceStatus {
		return v1alpha1.InstanceStatus{Role: role, Fit: true, InSync: true, RecordVersion: version, Primary: primary}
	}
	primary, replica := fit(v1alpha1.RolePrimary, "1.9", "a"), fit(v1alpha1.RoleReplica, "1.9", "a")
	empty := v1alpha1.InstanceStatus{Role: v1alpha1.RoleStopped, Fit: true, Empty: true, RecordVersion: NoRecord}
	unrecorded := v1alpha1.InstanceStatus{Role: v1alpha1.RoleStopped, Reason: v1alpha1.InstanceReasonUnrecorded, RecordVersion: NoRecord}
	stale := v1alpha1.InstanceStatus{Role: v1alpha1.RoleReplica, Reason: v1alpha1.InstanceReasonOutOfSync, RecordVersion: "1.10", Primary: "a"}
	syncing := v1alpha1.InstanceStatus{Role: v1alpha1.RoleSyncing, Reason: v1alpha1.InstanceReasonNotReady, RecordVersion: "1.10", Primary: "a"}
	damaged := v1alpha1.InstanceStatus{
		Role: v1alpha1.RoleReplica, Reason: v1alpha1.InstanceReasonMissingWrites, InSync: true, RecordVersion: "1.10", Primary: "a", Position: "0/30",
	}
	async := replica
	async.ManualFailover = true
	for name, tc := range map[string]struct {
		hosts []host
		// instances has the role of each node, with + if it is fit and = if it is in sync.
		instances, verdict string
	}{
		"healthy":         {[]host{{"", primary}, {"", replica}}, "Primary+= Replica+=", "ReplicaFit: fit for promotion: b"},
		"replica down":    {[]host{{"", primary}, {"down", replica}}, "Primary+= ?", "NoFitReplica: no node could take over from a: b (NodeDown)"},
		"replica drained": {[]host{{"", primary}, {"drained", replica}}, "Primary+= Replica+=", "b (fit, but paused or drained)"},
		"asynchronous":    {[]host{{"", primary}, {"", async}}, "Primary+= Replica+=", "ManualFailover"},
		"primary down":    {[]host{{"down", primary}, {"", replica}}, "?= Replica+=", "ReplicaFit"},
		"primary rebooted, and has not reported since": {[]host{{"rebooted", primary}, {"", replica}}, "?= Replica+=", "ReplicaFit"},
		"primary without the API server":               {[]host{{"disconnected", primary}, {"", replica}}, "Primary+= Replica+=", "ReplicaFit"},
		"replaced while without the API server": {
			[]host{{"disconnected", primary}, {"", fit(v1alpha1.RolePrimary, "2.1", "b")}}, "? Primary+=", "a (AgentDisconnected)",
		},
		"a dead replica's record is outdated": {
			[]host{{"down", primary}, {"down", replica}, {"", stale}}, "?= ? Replica",
			"wait for a (it has every acknowledged write), or wait for b (it may have newer data), or promote c (may lose acknowledged writes",
		},
		"missing writes": {
			[]host{{"down", primary}, {"", damaged}}, "?= Replica=",
			"or promote b (loses the writes that are missing from its data, which may have been acknowledged; its data ends at 0/30)",
		},
		"missing writes, then down":     {[]host{{"down", damaged}, {"", stale}}, "? Replica", "fit for promotion: promote b"},
		"missing writes, then rebooted": {[]host{{"rebooted", damaged}, {"", stale}}, "? Replica", "fit for promotion: promote b"},
		"a partial copy is no choice":   {[]host{{"down", primary}, {"", syncing}}, "?= Syncing", "fit for promotion: wait for a (it has every acknowledged write)."},
		"all empty":                     {[]host{{"", empty}, {"", empty}}, "Stopped+ Stopped+", "ReplicaFit"},
		"existing data":                 {[]host{{"", empty}, {"", unrecorded}}, "Stopped Stopped", "PromotionBlocked: no instance of db is fit for promotion: promote b (adopts"},
	} {
		g, r := &v1alpha1.ResourceGroup{}, &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Name: "db", UID: "db"}}
		r.Spec.PostgreSQL = &v1alpha1.PostgreSQL{}
		c, resources := clusterOf(tc.hosts...), []*v1alpha1.Resource{r}
		var got []string
		for _, i := range c.Instances(g, r, resources) {
			got = append(got, cmp.Or(string(i.Role), "?")+map[bool]string{true: "+"}[i.Fit]+map[bool]string{true: "="}[i.InSync])
		}
		refused := policy.Obstacles{}
		if tc.hosts[1].state == "drained" {
			refused["b"] = []model.Reason{model.ReasonNodeDrained}
		}
		v := c.Failover(g, resources, refused)
		if verdict := fmt.Sprintf("%s: %s.", v.Reason, v.Message); strings.Join(got, " ") != tc.instances || !strings.Contains(verdict, tc.verdict) {
			t.Errorf("%s: got %q and %q, want %q and %q", name, got, verdict, tc.instances, tc.verdict)
		}
		c.View = nil
		if set := c.Instances(g, r, resources); set.Primary() != nil || set[0].Fit || c.Failover(g, resources, nil).Possible {
			t.Errorf("%s: without quorum, got %+v", name, set)
		}
	}
}

func TestOnlyARunningPrimaryHasAnArchive(t *testing.T) {
	r := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{UID: "db"}}
	r.Spec.PostgreSQL = &v1alpha1.PostgreSQL{}
	report := v1alpha1.InstanceStatus{Role: v1alpha1.RolePrimary, RecordVersion: "1.1", Primary: "a", Archive: &v1alpha1.ArchiveStatus{Failing: true}}
	for state, want := range map[string]bool{"": true, "disconnected": true, "down": false, "rebooted": false} {
		set := clusterOf(host{state, report}).Instances(&v1alpha1.ResourceGroup{}, r, []*v1alpha1.Resource{r})
		if got := set[0].Archive != nil; got != want {
			t.Errorf("%q: has an archive: %t, want %t", state, got, want)
		}
	}
}
