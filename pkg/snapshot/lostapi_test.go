package snapshot

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestRecoveryNeeded(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Objects)
		want   string
	}{
		"only the Cluster is new":    {func(*Objects) {}, ""},
		"a new group has the name":   {func(o *Objects) { o.Groups[0].UID = "new" }, "b runs the group x/shop"},
		"the group is recovered":     {func(o *Objects) { o.Groups[0].UID, o.Groups[0].Status.OriginalUID = "new", "old" }, ""},
		"the group is not running":   {func(o *Objects) { o.Groups, o.Nodes[1].Status.Agent.Groups[0].Epoch = nil, 0 }, ""},
		"the owner has not reported": {func(o *Objects) { o.Nodes = o.Nodes[:1] }, "node id 2 has not reported"},
		"no view, and a voter is silent": {func(o *Objects) {
			o.Nodes[0].Status.Agent.View, o.Nodes[0].Status.Agent.Voters = nil, []int32{1, 2, 3}
		}, "node id 3 has not reported"},
		"a Node has another id": {func(o *Objects) { o.Nodes[0].Status.ID = 2 }, "its host has id 1"},
		"a command is at work":  {func(o *Objects) { o.Cluster.Annotations = map[string]string{v1alpha1.RecoveringAnnotation: "true"} }, "in progress"},
	} {
		node := func(name string, agent v1alpha1.AgentStatus) *v1alpha1.Node {
			agent.ClusterID = "00112233445566aa"
			return &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}, Status: v1alpha1.NodeStatus{Agent: &agent}}
		}
		o := &Objects{Cluster: &v1alpha1.Cluster{}, Fresh: true, Groups: []*v1alpha1.ResourceGroup{{ObjectMeta: metav1.ObjectMeta{UID: "old"}}}}
		o.Nodes = []*v1alpha1.Node{
			node("a", v1alpha1.AgentStatus{NodeID: 1, View: &v1alpha1.AgentView{Quorate: true, Members: []v1alpha1.AgentViewMember{{ID: 1}, {ID: 2}}}}),
			node("b", v1alpha1.AgentStatus{NodeID: 2, Groups: []v1alpha1.AgentGroup{{UID: "old", Namespace: "x", Name: "shop", Epoch: 3}}}),
		}
		o.Cluster.UID = "new"
		c.change(o)
		if got := o.RecoveryNeeded(); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		if !o.AwaitsIdentity() || o.View() != nil {
			t.Errorf("%s: the manager must not use the view before the Cluster has the hosts' id", name)
		}
	}
}
