package overview

import (
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Each outage that waits for a host ends its advice with the command that gives up that host.
func TestOutagesGiveTheCommand(t *testing.T) {
	for name, tc := range map[string]struct {
		reason string
		lose   func(o *snapshot.Objects, lost, survivor string) Silence
	}{
		"a host without quorum": {ReasonAPIUnreachable, func(_ *snapshot.Objects, lost, survivor string) Silence {
			return Silence{Host: survivor, HostDoubt: "no quorum", HostMisses: lost, API: decisiontest.Now}
		}},
		"no quorum, seen through the API": {v1alpha1.ClusterReasonReporterSilent, func(o *snapshot.Objects, lost, survivor string) Silence {
			o.Node(lost).Status.Agent.Peers = []v1alpha1.AgentPeer{{Node: survivor, State: v1alpha1.LinkUp}}
			o.Node(survivor).Status.Agent.Peers = []v1alpha1.AgentPeer{{Node: lost, State: v1alpha1.LinkDown}}
			return Silence{Reporter: decisiontest.Now}
		}},
		"the API's host": {"APIDown", func(o *snapshot.Objects, lost, survivor string) Silence {
			server := o.Resources[0]
			server.Namespace, server.Labels = v1alpha1.SystemNamespace, map[string]string{snapshot.ControlPlaneLabel: "true"}
			server.Spec.PossibleOwners = []string{lost}
			return Silence{Host: survivor, ReporterAlive: true}
		}},
		"a checkpoint": {"CheckpointWaiting", func(o *snapshot.Objects, _, _ string) Silence {
			o.Resources[0].Status.Checkpoint = &v1alpha1.CheckpointStatus{State: v1alpha1.CheckpointWaiting}
			return Silence{}
		}},
		"a replica": {v1alpha1.GroupReasonPromotionBlocked, func(o *snapshot.Objects, lost, survivor string) Silence {
			condition(&o.Groups[0].Status.Conditions, v1alpha1.GroupConditionFailoverPossible, metav1.ConditionFalse, v1alpha1.GroupReasonPromotionBlocked)
			o.Resources[0].Status.Instances = []v1alpha1.ResourceInstance{
				{Node: lost, InstanceStatus: v1alpha1.InstanceStatus{Reason: v1alpha1.NodeReasonDown, InSync: true, RecordVersion: "1.9"}},
				{Node: survivor, InstanceStatus: v1alpha1.InstanceStatus{Role: v1alpha1.RoleReplica, Reason: v1alpha1.InstanceReasonOutOfSync, RecordVersion: "1.9"}},
			}
			return Silence{}
		}},
	} {
		o := large(2, 1)
		lost, survivor := o.Nodes[1], o.Nodes[0]
		lost.Status.State = v1alpha1.NodeDown
		silence := tc.lose(o, lost.Name, survivor.Name)

		found := Of(o, Options{Now: decisiontest.Now, Silence: silence}).Findings
		i := slices.IndexFunc(found, func(f Finding) bool { return f.Reason == tc.reason })
		if i < 0 || !strings.HasSuffix(found[i].Next, " quorum force --gone "+lost.Name) {
			t.Errorf("%s: %+v", name, found)
		}
	}
}
