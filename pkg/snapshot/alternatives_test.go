package snapshot

import (
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

func TestNodeThatLostANetworkIsCutOffUnlessTheOwnerHasToo(t *testing.T) {
	isolated := func(name string) *v1alpha1.Node {
		n := &v1alpha1.Node{}
		n.Name = name
		n.Status.Agent = &v1alpha1.AgentStatus{Interfaces: []v1alpha1.AgentInterface{{Network: "public", Reach: v1alpha1.NetworkIsolated}}}
		return n
	}
	address := &v1alpha1.Resource{Status: v1alpha1.ResourceStatus{State: v1alpha1.ResourceOnline}}
	address.Spec.IPAddress = &v1alpha1.IPAddress{Network: "public"}
	reached := isolated("a")
	reached.Status.Agent.Interfaces[0].Reach = v1alpha1.NetworkReached
	alone := isolated("a") // it hears nobody, because b has lost its address
	alone.Status.Agent.Interfaces[0].MTU = 1500
	for _, c := range []struct {
		want  string
		nodes []*v1alpha1.Node
	}{
		{"public", []*v1alpha1.Node{reached, isolated("b")}},
		{"public", []*v1alpha1.Node{alone, isolated("b")}},
		{"", []*v1alpha1.Node{isolated("a"), isolated("b")}},
	} {
		want, nodes := c.want, c.nodes
		group := &model.Group{Assignment: model.Assignment{Node: "a"}}
		addHostProblems(group, []*v1alpha1.Resource{address}, &facts{nodes: nodes, troubled: troubledNodes(nodes)})
		if group.CutOff["b"] != want || len(group.Unrunnable) > 0 {
			t.Errorf("cut off %v and unrunnable %v, want only %q", group.CutOff, group.Unrunnable, want)
		}
	}
}

func TestImageOfAnAlternativeIsNotRequired(t *testing.T) {
	container := func(name, image string) *v1alpha1.Resource {
		r := &v1alpha1.Resource{}
		r.Name, r.Spec.Container = name, &v1alpha1.Container{Image: image}
		return r
	}
	user := &v1alpha1.Resource{Spec: v1alpha1.ResourceSpec{DependsOn: []v1alpha1.Dependency{{AnyOf: []string{"one", "two"}}}}}
	for second, want := range map[string]int{"web": 1, "other": 0} {
		if got := imagesOf([]*v1alpha1.Resource{container("one", "web"), container("two", second), user}); len(got) != want {
			t.Errorf("with %s: %v", second, got)
		}
	}
}

func TestNodeWithoutAddressRanksBelowOneThatHearsNobody(t *testing.T) {
	node := func(name string, reach v1alpha1.NetworkReach, mtu int32) *v1alpha1.Node {
		n := &v1alpha1.Node{}
		n.Name = name
		n.Status.Agent = &v1alpha1.AgentStatus{Interfaces: []v1alpha1.AgentInterface{{Network: "lan", Reach: reach, MTU: mtu}}}
		return n
	}
	dead := node("dead", v1alpha1.NetworkReached, 1500)
	dead.Status.State = v1alpha1.NodeDown
	nodes := []*v1alpha1.Node{node("alone", v1alpha1.NetworkIsolated, 1500), node("bare", v1alpha1.NetworkIsolated, 0), dead}
	address := &v1alpha1.Resource{}
	address.Spec.IPAddress = &v1alpha1.IPAddress{Network: "lan"}
	for _, owner := range []string{"", "alone", "bare", "dead"} {
		group := &model.Group{Assignment: model.Assignment{Node: owner}}
		addHostProblems(group, []*v1alpha1.Resource{address}, &facts{nodes: nodes, troubled: troubledNodes(nodes)})
		if len(group.Unprepared) != 1 || group.CutOff["bare"] != "lan" {
			t.Errorf("with owner %q, cut off: %v, want only bare", owner, group.CutOff)
		}
	}
}
