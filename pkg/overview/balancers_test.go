package overview

import (
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/balance"
	"github.com/quorate/quorate/pkg/snapshot"
)

// balanced has two hosts with two containers each, which answer one address.
func balanced() *snapshot.Objects {
	o := &snapshot.Objects{Name: "demo"}
	g := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "front"}, Spec: v1alpha1.ResourceGroupSpec{Mode: v1alpha1.GroupModeLoadBalanced}}
	add := func(name string, t v1alpha1.ResourceType, p v1alpha1.ResourceParameters) *v1alpha1.Resource {
		r := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: name}, Spec: v1alpha1.ResourceSpec{GroupName: "front", Type: t, ResourceParameters: p}}
		o.Resources = append(o.Resources, r)
		return r
	}
	share := add("share", v1alpha1.TypeNetworkLoadBalancer, v1alpha1.ResourceParameters{NetworkLoadBalancer: &v1alpha1.NetworkLoadBalancer{
		Network: "lan", ClusterIP: "10.77.2.130/24", Containers: []string{"green", "blue"}, PortRules: []v1alpha1.PortRule{{Name: "web", StartPort: 80}},
	}})
	blue, green := add("blue", v1alpha1.TypeContainer, v1alpha1.ResourceParameters{}), add("green", v1alpha1.TypeContainer, v1alpha1.ResourceParameters{})
	for i, name := range []string{"a", "b"} {
		n := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}}
		n.Status.ID, n.Status.State = int32(i+1), v1alpha1.NodeUp
		o.Nodes = append(o.Nodes, n)
		g.Status.Members = append(g.Status.Members, v1alpha1.GroupMember{Node: name, NodeID: int32(i + 1)})
		for _, r := range []*v1alpha1.Resource{share, blue, green} {
			r.Status.Members = append(r.Status.Members, v1alpha1.ResourceMember{Node: name, State: v1alpha1.ResourceOnline})
		}
		share.Status.Members[i].Balancer = &v1alpha1.BalancerStatus{Connections: 5, Shares: []v1alpha1.BalancerShare{
			{Rule: "web", Container: "blue", Buckets: balance.Buckets / 4}, {Rule: "web", Container: "green", Buckets: balance.Buckets / 4},
		}}
	}
	told := share.Status.Members[0].Balancer
	told.Shares = append(told.Shares, v1alpha1.BalancerShare{Container: "blue", Buckets: balance.Buckets})
	o.Groups = []*v1alpha1.ResourceGroup{g}
	return o
}

// TestBalancers: who answers what, by what the nodes say, and what is wrong with it.
func TestBalancers(t *testing.T) {
	share := func(o *snapshot.Objects) *v1alpha1.Resource { return o.Resources[0] }
	cases := map[string]struct {
		change func(*snapshot.Objects)
		// want are the findings, as severity, reason and part of the message; members are their sentences.
		want, members []string
	}{
		"well": {func(*snapshot.Objects) {}, nil, []string{
			"a/blue Online, serves 25% of web, 100% of other traffic", "a/green Online, serves 25% of web", "b/blue Online, serves 25% of web", "b/green Online, serves 25% of web",
		}},
		"a container has failed": {func(o *snapshot.Objects) {
			o.Resources[1].Status.Members[1] = v1alpha1.ResourceMember{Node: "b", State: v1alpha1.ResourceFailed, Message: "exit code 1"}
		}, []string{
			"Warning MemberMissing b/blue serves no clients: blue has failed there: exit code 1", "Warning SharesMoving a/blue serves 25% of web instead of 33.3%",
		}, []string{"", "", "b/blue Failed, serves no clients"}},
		"a node is down": {func(o *snapshot.Objects) { o.Nodes[1].Status.State = v1alpha1.NodeDown }, []string{
			"Warning MemberMissing b/blue serves no clients: the node is down", "Warning MemberMissing b/green serves no clients",
			"Warning SharesMoving a/blue serves 25% of web instead of 50%; a/green",
		}, []string{"", "", "b/blue Down, serves no clients"}},
		"a host is suspended": {func(o *snapshot.Objects) {
			share(o).Spec.NetworkLoadBalancer.Members = []v1alpha1.BalancerMember{{RuleMember: v1alpha1.RuleMember{Node: "b"}, Suspended: true}}
		}, []string{
			"Warning SharesMoving a/blue serves 25% of web instead of 50%; a/green serves 25% of web instead of 50%; b/blue serves 25% of web instead of 0%",
			"Notice MemberSuspended b/blue is suspended", "Notice MemberSuspended b/green is suspended",
		}, nil},
		"clients of a sticky rule stay": {func(o *snapshot.Objects) {
			share(o).Spec.NetworkLoadBalancer.PortRules[0].AffinityTimeout = &metav1.Duration{Duration: time.Hour}
			share(o).Status.Members[0].Balancer.Shares[0].Buckets += 512
			share(o).Status.Members[0].Balancer.Shares[1].Buckets -= 512
		}, nil, nil},
		"a host leaves": {func(o *snapshot.Objects) {
			o.Groups[0].Status.Members[1].Withdrawn = true
			for i := range share(o).Status.Members[0].Balancer.Shares[:2] {
				share(o).Status.Members[0].Balancer.Shares[i].Buckets = balance.Buckets / 2
				share(o).Status.Members[1].Balancer.Shares[i].Buckets = 0
			}
		}, []string{"Notice MemberLeaving b/blue is leaving", "Notice MemberLeaving b/green is leaving"}, []string{"", "", "b/blue Leaving, serves no clients"}},
		"weights of 0": {func(o *snapshot.Objects) {
			share(o).Spec.NetworkLoadBalancer.PortRules[0].Members = []v1alpha1.RuleMember{{Node: "a", Weight: new(int32)}, {Node: "b", Weight: new(int32)}}
			for i := range share(o).Status.Members {
				share(o).Status.Members[i].Balancer.Shares = share(o).Status.Members[i].Balancer.Shares[2:]
			}
		}, []string{"Error NobodyAnswers no member serves web:"}, nil},
		"nobody is online": {func(o *snapshot.Objects) {
			for i := range share(o).Status.Members {
				share(o).Status.Members[i] = v1alpha1.ResourceMember{Node: share(o).Status.Members[i].Node, State: v1alpha1.ResourceOffline}
			}
		}, []string{"Error NobodyAnswers no member serves 10.77.2.130/24", "Warning MemberMissing a/blue", "Warning MemberMissing a/green", "Warning MemberMissing b/blue", "Warning MemberMissing b/green"}, nil},
		"wanted offline": {func(o *snapshot.Objects) { o.Groups[0].Spec.DesiredState = v1alpha1.DesiredOffline }, []string{"Notice DesiredOffline no clients are served: group front has desiredState Offline"}, nil},
		"refused": {func(o *snapshot.Objects) {
			o.Groups = nil
			share(o).Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionAccepted, Status: metav1.ConditionFalse, Reason: "GroupNotFound", Message: "there is no group"}}
		}, []string{"Error GroupNotFound there is no group"}, nil},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			o := balanced()
			tc.change(o)
			b := Balancers(o)[0]
			got := make([]string, 0, len(b.Findings))
			for _, f := range b.Findings {
				got = append(got, string(f.Severity)+" "+f.Reason+" "+f.Message)
			}
			if !slices.EqualFunc(got, tc.want, strings.HasPrefix) {
				t.Errorf("found\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(tc.want, "\n"))
			}
			for i, want := range tc.members {
				if is := b.Members[i].Ref() + " " + b.Members[i].Sentence(); want != "" && is != want {
					t.Errorf("%s, want %s", is, want)
				}
			}
		})
	}
}

// TestBalancerChanges: whoever watches hears who answers more or less, and what begins and ends to be wrong.
func TestBalancerChanges(t *testing.T) {
	before, o := Balancers(balanced()), balanced()
	o.Nodes[1].Status.State = v1alpha1.NodeDown
	dead := Balancers(o)
	got := BalancerChanges(before, dead)
	if len(got) < 3 || got[0] != "share -n demo: b/blue: Online, serves 25% of web -> Down, serves no clients" || !strings.HasPrefix(got[2], "Warning: share -n demo: b/blue serves no clients") {
		t.Errorf("told of a dead host:\n%s", strings.Join(got, "\n"))
	}
	if back := BalancerChanges(dead, before); len(back) != len(got) || !strings.HasPrefix(back[2], "resolved: Warning: share") {
		t.Errorf("told of its return:\n%s", strings.Join(back, "\n"))
	}
	if got := BalancerChanges(dead, dead); len(got) > 0 {
		t.Errorf("told of nothing:\n%s", strings.Join(got, "\n"))
	}
}
