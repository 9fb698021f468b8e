package overview

import (
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
	"github.com/quorate/quorate/pkg/policy"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

func condition(list *[]metav1.Condition, kind string, status metav1.ConditionStatus, reason string) {
	meta.SetStatusCondition(list, metav1.Condition{Type: kind, Status: status, Reason: reason, Message: "as it is"})
}

// TestFindings: each trouble is told once, by the object that it is about, with what to do, and counts for the verdict.
func TestFindings(t *testing.T) {
	silent := decisiontest.Now.Add(-2 * time.Minute)
	for name, tc := range map[string]struct {
		change  func(o *snapshot.Objects)
		seen    time.Time
		health  Health
		reasons []string
		next    string
	}{
		"all is well": {health: Healthy},
		"no quorum": {func(o *snapshot.Objects) {
			o.Cluster.Status.Quorate = false
			condition(&o.Cluster.Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionUnknown, v1alpha1.ClusterReasonReporterSilent)
			for _, n := range o.Nodes {
				condition(&n.Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionUnknown, v1alpha1.NodeReasonNoQuorateView)
			}
			for _, g := range o.Groups {
				condition(&g.Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionUnknown, v1alpha1.GroupReasonNoQuorum)
			}
		}, time.Time{}, Unhealthy, []string{v1alpha1.ClusterReasonReporterSilent}, "quorate-agent quorum status"},
		"no manager":     {func(*snapshot.Objects) {}, silent, Unknown, []string{ReasonManagerSilent}, "reaches the API server; if it runs as pods: kubectl get pods"},
		"no cluster yet": {func(o *snapshot.Objects) { o.Cluster.Status = v1alpha1.ClusterStatus{} }, time.Time{}, Unknown, []string{v1alpha1.ReasonUnknown}, "kubectl get pods"},
		"a quarantine": {func(o *snapshot.Objects) {
			condition(&o.Nodes[1].Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionFalse, v1alpha1.NodeReasonQuarantined)
			condition(&o.Nodes[1].Status.Conditions, v1alpha1.NodeConditionQuarantined, metav1.ConditionTrue, v1alpha1.NodeReasonUngracefulExits)
		}, time.Time{}, Unhealthy, []string{v1alpha1.NodeReasonUngracefulExits}, "quorate.io/clear-quarantine=yes"},
		"a host without its label": {func(o *snapshot.Objects) {
			condition(&o.Nodes[1].Status.Conditions, v1alpha1.NodeConditionUnsupervised, metav1.ConditionTrue, v1alpha1.NodeReasonAgentLabelMissing)
		}, time.Time{}, Unhealthy, []string{v1alpha1.NodeReasonAgentLabelMissing}, "kubectl label node node-02 quorate.io/agent=true"},
		"silent agents in pods": {func(o *snapshot.Objects) {
			o.Nodes[1].Status.Agent.Host = &v1alpha1.AgentHost{FromPod: true, Surveyed: true}
			condition(&o.Cluster.Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionUnknown, v1alpha1.ClusterReasonReporterSilent)
		}, time.Time{}, Unhealthy, []string{v1alpha1.ClusterReasonReporterSilent}, "kubectl rollout restart daemonset/quorate-agent"},
		"problems of an agent": {func(o *snapshot.Objects) {
			o.Nodes[1].Status.Agent.Problems = []v1alpha1.AgentProblem{{Reason: "MissingTool", Object: "fsck.xfs", Message: "install it"}, {Reason: "NoGuardian"}}
			condition(&o.Nodes[1].Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionFalse, v1alpha1.NodeReasonAgentProblem)
		}, time.Time{}, Unhealthy, []string{"MissingTool", "NoGuardian"}, "install it on the host, or remove the node from possibleOwners; read the agent's log"},
		"a problem without a usual fix": {func(o *snapshot.Objects) {
			o.Nodes[1].Status.Agent.Problems = []v1alpha1.AgentProblem{{Reason: v1alpha1.ProblemNoGuardian}}
		}, time.Time{}, Unhealthy, []string{v1alpha1.ProblemNoGuardian}, "kubectl quorate logs node-02"},
		"a node that fails validation": {func(o *snapshot.Objects) {
			condition(&o.Nodes[1].Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionFalse, v1alpha1.NodeReasonNotValidated)
		}, time.Time{}, Unhealthy, []string{v1alpha1.NodeReasonNotValidated}, "kubectl quorate validate large"},
		"an incompatible node": {func(o *snapshot.Objects) {
			condition(&o.Nodes[1].Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionFalse, v1alpha1.NodeReasonIncompatible)
		}, time.Time{}, Unhealthy, []string{v1alpha1.NodeReasonIncompatible}, "kubectl quorate version"},
		"forced quorum, and a witness that fails": {func(o *snapshot.Objects) {
			o.Quorum.Status.Forced, o.Quorum.Status.Witness = true, &v1alpha1.WitnessStatus{State: v1alpha1.WitnessFailed, Message: "no route"}
			condition(&o.Quorum.Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionFalse, v1alpha1.QuorumReasonWitnessFailed)
		}, time.Time{}, Unhealthy, []string{v1alpha1.QuorumReasonWitnessFailed, "QuorumForced"}, "describe qq"},
		"an owner that may still act": {func(o *snapshot.Objects) {
			o.Groups[0].Status.State = v1alpha1.GroupOffline
			o.Groups[0].Status.Assignment.Unproven = []v1alpha1.UnprovenOwner{{Node: "node-07"}}
			condition(&o.Groups[0].Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionFalse, v1alpha1.GroupReasonWaitingForStop)
		}, time.Time{}, Unhealthy, []string{v1alpha1.GroupReasonWaitingForStop}, "fence confirm --node node-07"},
		"a label that leads nowhere": {func(o *snapshot.Objects) {
			condition(&o.Cluster.Status.Conditions, v1alpha1.ClusterConditionNodesEnrolled, metav1.ConditionFalse, v1alpha1.ClusterReasonNotEnrolled)
		}, time.Time{}, Unhealthy, []string{v1alpha1.ClusterReasonNotEnrolled}, "kubectl describe node"},
		"the only voter is gone": {func(o *snapshot.Objects) {
			o.Cluster.Status.Quorate = false
			o.Quorum.Status.Votes = []v1alpha1.NodeVote{{Node: "node-01"}, {Node: "node-02", Current: 1}}
			condition(&o.Cluster.Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionUnknown, v1alpha1.ClusterReasonReporterSilent)
		}, time.Time{}, Unhealthy, []string{v1alpha1.ClusterReasonReporterSilent}, "node-02 had the only vote"},
		"a planned shutdown": {func(o *snapshot.Objects) {
			o.Nodes[1].Status.Agent.Shutdown = &v1alpha1.AgentShutdown{InProgress: true}
			condition(&o.Nodes[1].Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionFalse, v1alpha1.NodeReasonDown)
		}, time.Time{}, Unhealthy, []string{v1alpha1.NodeReasonDown}, "shut down as planned"},
		"offline during maintenance": {func(o *snapshot.Objects) {
			o.Groups[0].Status.State = v1alpha1.GroupOffline
			condition(&o.Groups[0].Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionFalse, v1alpha1.ReasonMaintenance)
		}, time.Time{}, Unhealthy, []string{v1alpha1.ReasonMaintenance}, "spec.maintenance"},
		"failed during maintenance": {func(o *snapshot.Objects) {
			o.Groups[0].Status.State, o.Resources[0].Status.State = v1alpha1.GroupPartialOnline, v1alpha1.ResourceFailed
			condition(&o.Groups[0].Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionFalse, v1alpha1.ReasonMaintenance)
		}, time.Time{}, Unhealthy, []string{v1alpha1.ReasonMaintenance}, "spec.maintenance"},
		"maintenance": {func(o *snapshot.Objects) { o.Groups[0].Spec.Maintenance, o.Nodes[1].Spec.Maintenance = true, true }, time.Time{}, Unhealthy,
			[]string{v1alpha1.ReasonMaintenance, v1alpha1.ReasonMaintenance}, "spec.maintenance"},
	} {
		t.Run(name, func(t *testing.T) {
			o := large(5, 5)
			if tc.change != nil {
				tc.change(o)
			}
			v := Of(o, Options{Now: decisiontest.Now, ManagerSeen: tc.seen})
			var reasons []string
			for i := range v.Findings {
				reasons = append(reasons, v.Findings[i].Reason)
			}
			if v.Health != tc.health || !slices.Equal(reasons, tc.reasons) {
				t.Fatalf("%s with %v, want %s with %v", v.Health, reasons, tc.health, tc.reasons)
			}
			if tc.next != "" && !strings.Contains(v.Findings[0].Next, tc.next) {
				t.Errorf("next is %q, want %q", v.Findings[0].Next, tc.next)
			}
		})
	}
}

// TestChanges: a change is told once, and its end too; looks that are alike differ in nothing.
func TestChanges(t *testing.T) {
	o := large(3, 2)
	before := Of(o, Options{Now: decisiontest.Now})
	if changes := Changes(before, before); len(changes) > 0 {
		t.Errorf("nothing has changed, and yet %q", changes)
	}
	o.Nodes[1].Status.State = v1alpha1.NodeDown
	condition(&o.Nodes[1].Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionFalse, v1alpha1.NodeReasonDown)
	o.Groups = o.Groups[:1]
	after := Of(o, Options{Now: decisiontest.Now})
	want := []string{"large: Healthy -> Degraded", "qnode/node-02: Up -> Down", "rg/group-00001 -n demo: deleted", "Warning: qnode/node-02: as it is (NodeDown)"}
	if got := Changes(before, after); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if back := Changes(after, before); !slices.Contains(back, "resolved: qnode/node-02: NodeDown") || !slices.Contains(back, "rg/group-00001 -n demo: new, Online on node-02") {
		t.Errorf("back again: %q", back)
	}
}

// TestPaint: colours take no room in a table, and there are none unless they are wanted.
func TestPaint(t *testing.T) {
	v := Of(large(3, 2), Options{Now: decisiontest.Now})
	var plain, painted strings.Builder
	for out, paint := range map[*strings.Builder]Paint{&plain: false, &painted: true} {
		if err := v.Write(out, Style{Now: decisiontest.Now, Paint: paint}); err != nil {
			t.Fatal(err)
		}
	}
	bare := painted.String()
	for _, code := range []colour{red, yellow, green, bold} {
		bare = strings.ReplaceAll(bare, "\x1b["+string(code)+"m", "")
	}
	if bare = strings.ReplaceAll(bare, "\x1b[0m", ""); bare != plain.String() || strings.Contains(plain.String(), "\x1b") || bare == painted.String() {
		t.Errorf("without its colours it is\n%s\nand plain\n%s", bare, plain.String())
	}
}

func TestNoWarningPassesForHealthy(t *testing.T) {
	for message, want := range map[string]Health{
		"the container's next start will fail: data is missing": Unhealthy,
		"restarted after a failure: exit status 1":              Healthy,
	} {
		o := large(3, 1)
		o.Resources[0].Status.Message = message
		if v := Of(o, Options{Now: decisiontest.Now}); v.Health != want {
			t.Errorf("%s: %s, %+v", message, v.Health, v.Findings)
		}
	}
	o := large(3, 1)
	o.Nodes[1].Status.Agent.Problems = []v1alpha1.AgentProblem{{Reason: "FromTheFuture", Message: "kubectl get {node}"}}
	v := Of(o, Options{Now: decisiontest.Now})
	if f := v.Findings[0]; v.Health != Unhealthy || f.Reason != "FromTheFuture" || f.Message != "kubectl get {node}" {
		t.Errorf("an unknown code: %s, %+v", v.Health, f)
	}
}

func TestMissingEvidenceIsUnknown(t *testing.T) {
	o := large(3, 1)
	o.Nodes[1].Status.Agent.Host = &v1alpha1.AgentHost{}
	if v := Of(o, Options{Now: decisiontest.Now}); v.Health != Unknown {
		t.Errorf("a host that was never checked: %s", v.Health)
	}
}

func TestUncheckedStandbysAreNotHealthy(t *testing.T) {
	for name, tc := range map[string]struct {
		nodes int
		level int32
		want  Health
	}{
		"with standbys":     {3, version.Level5, Unknown},
		"during an upgrade": {3, version.Level4, Healthy},
		"on a single host":  {1, version.Level5, Healthy},
	} {
		o := large(tc.nodes, 1)
		o.Cluster.Status.FunctionalLevel = tc.level
		missed := v1alpha1.AgentProblem{Reason: problem.NotCompared, Cause: problem.NotChecked, Object: typespec.ProblemObject(o.Resources[0])}
		o.Nodes[0].Status.Agent.Problems = []v1alpha1.AgentProblem{missed}

		v := Of(o, Options{Now: decisiontest.Now})
		v.AddTakeovers(o, decisiontest.Now)
		if v.Health != tc.want {
			t.Errorf("%s: got %s, want %s: %+v", name, v.Health, tc.want, v.Findings)
		}
	}
}

func TestTakeovers(t *testing.T) {
	o := large(3, 1)
	look := func() *Overview {
		v := Of(o, Options{Now: decisiontest.Now})
		v.AddTakeovers(o, decisiontest.Now)
		return v
	}
	expect := func(want string, lost bool) {
		t.Helper()
		v := look()
		reported := slices.ContainsFunc(v.Findings, func(f Finding) bool { return f.Reason == "NoStandby" })
		if got := v.Groups[0].Takeover.cell(false); got != want || reported != lost {
			t.Errorf("got %q, %+v; want %q", got, v.Findings, want)
		}
	}
	expect("node-02, node-03", false)
	missed := v1alpha1.AgentProblem{Reason: problem.NotCompared, Cause: problem.NotChecked, Object: typespec.ProblemObject(o.Resources[0])}
	o.Nodes[0].Status.Agent.Problems = []v1alpha1.AgentProblem{missed}
	expect("none; not node-02 (NotChecked), node-03 (NotChecked)", false)
	o.Nodes[0].Status.Agent.Problems = nil
	differs := v1alpha1.AgentProblem{Reason: problem.HostDiffers, Object: typespec.ProblemObject(o.Resources[0])}
	o.Nodes[1].Status.Agent.Problems = []v1alpha1.AgentProblem{differs}
	expect("node-03; not node-02 (HostDiffers)", false)
	o.Fresh = true
	s := snapshot.Build(o, snapshot.Options{})
	s.Groups[0].AntiAffinityClasses = []string{"web"}
	rival := s.Groups[0]
	rival.Key.Name, rival.UID, rival.Assignment.Node, rival.Assignment.ID = "rival", "rival", "node-03", 3
	s.Groups = append(s.Groups, rival)
	if ranked := policy.Standbys(s, decisiontest.Now)[s.Groups[0].Key]; ranked[0].Node != "node-03" {
		t.Errorf("the host that differs is the first choice: %+v", ranked)
	}
	o.Nodes[2].Spec.Availability = v1alpha1.AvailabilityDrained
	expect("none; not node-02 (HostDiffers), node-03 (NodeDrained)", false)
	o.Nodes[1].Spec.Availability = v1alpha1.AvailabilityDrained
	expect("none; not node-02 (NodeDrained), node-03 (NodeDrained)", true)
}

func TestLostAddressIsNamed(t *testing.T) {
	o := large(3, 1)
	condition(&o.Cluster.Status.Conditions, v1alpha1.ClusterConditionNetworksUp, metav1.ConditionFalse, v1alpha1.ClusterReasonNetworkDegraded)
	o.Nodes[2].Spec.Addresses = []v1alpha1.NodeAddress{{Network: "lan", Address: "192.0.2.13"}}
	o.Nodes[2].Status.Agent.Interfaces = []v1alpha1.AgentInterface{{Network: "lan", State: v1alpha1.LinkDown}}

	f := Of(o, Options{Now: decisiontest.Now}).Findings[0]
	if !strings.Contains(f.Message, "no interface of node-03 has its address 192.0.2.13") || !strings.Contains(f.Next, "spec.addresses") {
		t.Errorf("got %+v", f)
	}
}

func TestDifferentMTUsAreANotice(t *testing.T) {
	o := large(3, 1)
	for i, mtu := range []int32{1500, 0, 1300} {
		o.Nodes[i].Status.Agent.Interfaces = []v1alpha1.AgentInterface{{Network: "lan", Name: "eth0", MTU: mtu}}
	}

	v := Of(o, Options{Now: decisiontest.Now})
	if len(v.Findings) != 1 || v.Health != Healthy || !strings.Contains(v.Findings[0].Message, "1500 on node-01, but 1300 on node-03") {
		t.Errorf("%s with %+v", v.Health, v.Findings)
	}
}
