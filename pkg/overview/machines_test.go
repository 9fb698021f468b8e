package overview

import (
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestLostHostKeepsItsOverlayInSight(t *testing.T) {
	o := large(3, 1)
	lost := o.Nodes[2]
	lost.Status.State = v1alpha1.NodeDown
	condition(&lost.Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionFalse, v1alpha1.NodeReasonDown)
	lost.Status.Agent.Problems = []v1alpha1.AgentProblem{
		{Reason: problem.WritesOutsideGroup, Message: "the guest writes vda to /overlay: run virsh blockcommit"},
		{Reason: problem.GuestPaused},
	}

	found := nodeFindings(o, lost)
	last := found[len(found)-1]
	if len(found) != 2 || last.Reason != problem.WritesLeftBehind || !strings.Contains(last.Message, "/overlay") {
		t.Errorf("the findings are %+v", found)
	}
}

func TestMachineThatStaysOffIsANotice(t *testing.T) {
	o := large(2, 1)
	condition(&o.Groups[0].Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionFalse, string(v1alpha1.GroupPartialOnline))
	o.Groups[0].Status.State = v1alpha1.GroupPartialOnline
	o.Resources[2].Status.State = v1alpha1.ResourceOffline
	o.Resources[2].Status.Reason = "ShutDown"
	has := func(severity Severity) bool {
		return slices.ContainsFunc(Of(o, Options{Now: decisiontest.Now}).Findings, func(f Finding) bool { return f.Severity == severity })
	}
	if !has(Notice) || has(Error) {
		t.Error("the guest is not shown as a notice")
	}

	o.Resources[1].Status.State = v1alpha1.ResourceFailed
	if !has(Error) {
		t.Error("the notice hides a failed resource")
	}
}

func TestGroupsOfOneClassOnOneNode(t *testing.T) {
	o := &snapshot.Objects{Cluster: &v1alpha1.Cluster{}}
	for _, name := range []string{"a", "b"} {
		o.Nodes = append(o.Nodes, &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}, Status: v1alpha1.NodeStatus{State: v1alpha1.NodeUp}})
		g := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Name: "dc-" + name}}
		g.Spec.AntiAffinityClasses = []string{"dc"}
		g.Status.State = v1alpha1.GroupOnline
		g.Status.Owner = "a"
		o.Groups = append(o.Groups, g)
	}
	want := func(when, want string) {
		t.Helper()
		got := ""
		for _, f := range antiAffinityFindings(o) {
			got += string(f.Severity) + " " + f.Name
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", when, got, want)
		}
	}

	want("with a free node", "Notice dc-b")
	o.Nodes[1].Status.State = v1alpha1.NodeDown
	want("as a last resort", "")
	o.Cluster.Spec.RequiredAntiAffinityClasses = []string{"dc"}
	want("with a required class", "Warning dc-b")
	o.Groups[1].Status.Owner = "b"
	want("apart", "")
}
