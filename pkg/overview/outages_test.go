package overview

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
)

func TestRecoveryNeededComesFirst(t *testing.T) {
	o := large(3, 3)
	o.Cluster.Status.Quorate = false
	for _, kind := range []string{v1alpha1.ClusterConditionFormed, v1alpha1.ConditionReady} {
		condition(&o.Cluster.Status.Conditions, kind, metav1.ConditionFalse, v1alpha1.ClusterReasonRecoveryNeeded)
	}
	o.Groups[0].Status.State = v1alpha1.GroupOffline
	condition(&o.Groups[0].Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionFalse, v1alpha1.GroupReasonWaitingForStop)
	condition(&o.Nodes[0].Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionFalse, v1alpha1.NodeReasonJoining)
	v := Of(o, Options{Now: decisiontest.Now})
	if len(v.Findings) != 1 || !strings.HasPrefix(v.Findings[0].Next, "kubectl quorate recover") || !v.Stale || v.Health != Unhealthy {
		t.Errorf("got %+v", v)
	}
	for _, g := range v.Groups {
		if g.State != string(Unknown) || g.LastKnownState != "" {
			t.Errorf("got %+v", g)
		}
	}
}

func TestSilenceDescribesTheHosts(t *testing.T) {
	o, now := large(3, 3), decisiontest.Now
	if f := Stale(o, Silence{Reporter: now})[0]; !strings.Contains(f.Message, "frozen or stopped") {
		t.Errorf("got %+v", f)
	}
	for policy, hostsDecide := range map[v1alpha1.AutonomyPolicy]bool{v1alpha1.AutonomyEnabled: true, v1alpha1.AutonomyDisabled: false} {
		o.Cluster.Spec.Autonomy = policy
		f := Stale(o, Silence{Manager: now})[0]
		if strings.Contains(f.Message, "the hosts decide") != hostsDecide || strings.Contains(f.Next, "quorate-agent status") != hostsDecide {
			t.Errorf("%s: got %+v", policy, f)
		}
	}
}

func TestStoragePauseIsAWarning(t *testing.T) {
	for _, reason := range []string{string(lifecycle.ReasonStoragePaused), string(model.PreconditionStorage)} {
		o := large(3, 3)
		o.Resources[0].Status.State, o.Resources[0].Status.Reason = v1alpha1.ResourceOnline, reason
		if v := Of(o, Options{Now: decisiontest.Now}); v.Health != Unhealthy || v.Findings[0].Reason != reason || v.Findings[0].Severity != Warning {
			t.Errorf("%s: got %+v", reason, v.Findings)
		}
	}
}

func TestReturnedDiskNeedsNoAction(t *testing.T) {
	for message, want := range map[string]string{"the disk answers again after an outage": "wait", "no such device": "check the storage"} {
		if next := hostFinding(large(3, 1), "a", v1alpha1.AgentProblem{Reason: v1alpha1.ProblemMissingDevice, Message: message}).Next; !strings.HasPrefix(next, want) {
			t.Errorf("%s: got %q", message, next)
		}
	}
}

func TestNoMarginNamesDownNodesOnlyIfThereAreSome(t *testing.T) {
	for up, want := range map[int32]string{1: "bring back", 2: "add a node"} {
		o := large(2, 1)
		o.Cluster.Status.NodesUp, o.Cluster.Status.NodesTotal = up, 2
		if next := noMargin(o).Advice; !strings.HasPrefix(next, want) {
			t.Errorf("%d of 2 nodes up: got %q", up, next)
		}
	}
}
