package validation

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// spread makes news a group on all nodes, with its process behind a shared address.
func spread(o *snapshot.Objects, change func(*v1alpha1.NetworkLoadBalancer)) {
	shareOut(o, "news-app")
	r := address("news-share", "news", "")
	r.Spec.Type, r.Spec.IPAddress = v1alpha1.TypeNetworkLoadBalancer, nil
	r.Spec.DependsOn = []v1alpha1.Dependency{{Name: "news-app"}}
	r.Spec.NetworkLoadBalancer = &v1alpha1.NetworkLoadBalancer{
		Network: "lan", ClusterIP: "10.77.2.130/24", PortRules: []v1alpha1.PortRule{{Name: "web", StartPort: 80, EndPort: new(int32(89)), Protocol: v1alpha1.ProtocolTCP}},
	}
	change(r.Spec.NetworkLoadBalancer)
	o.Resources = append(o.Resources, r)
}

// box adds a container to news, whose balancer is the last resource.
func box(o *snapshot.Objects, name string, network v1alpha1.ContainerNetwork, needed bool) {
	c := app(name, "news")
	c.Spec.Type, c.Spec.GenericApplication = v1alpha1.TypeContainer, nil
	c.Spec.Container = &v1alpha1.Container{Image: "box", Network: network}
	if needed {
		o.Resources[len(o.Resources)-1].Spec.DependsOn = append(o.Resources[len(o.Resources)-1].Spec.DependsOn, v1alpha1.Dependency{AnyOf: []string{name, "news-app"}})
	}
	o.Resources = append([]*v1alpha1.Resource{c}, o.Resources...)
}

func TestBalancers(t *testing.T) {
	const field = "spec.networkLoadBalancer"
	weigh := func(node string, weight int32) v1alpha1.RuleMember {
		return v1alpha1.RuleMember{Node: node, Weight: &weight}
	}
	prefer := func(node, container string, priority int32) v1alpha1.RuleMember {
		return v1alpha1.RuleMember{Node: node, Container: container, Priority: &priority}
	}
	rule := func(name string, from int32, to int32, protocol v1alpha1.Protocol) v1alpha1.PortRule {
		return v1alpha1.PortRule{Name: name, StartPort: from, EndPort: &to, Protocol: protocol}
	}
	cases := map[string]struct {
		change func(*v1alpha1.NetworkLoadBalancer)
		spoil  func(*snapshot.Objects)
		want   string // part of the only finding; empty: there is none
		warns  bool
	}{
		"well": {},
		"on one node at a time": {spoil: func(o *snapshot.Objects) { o.Groups[1].Spec.Mode = "" },
			want: "spec.type: a NetworkLoadBalancer runs on several nodes at once, but group news has mode Failover"},
		"rules side by side": {change: func(b *v1alpha1.NetworkLoadBalancer) {
			b.PortRules = append(b.PortRules, rule("dns", 80, 89, v1alpha1.ProtocolUDP), rule("more", 90, 99, ""))
		}},
		"rules that overlap": {change: func(b *v1alpha1.NetworkLoadBalancer) {
			b.PortRules = append(b.PortRules, rule("more", 89, 99, v1alpha1.ProtocolTCP))
		}, want: field + ".portRules[1]: rules web and more both cover port 89"},
		"a rule for both protocols": {change: func(b *v1alpha1.NetworkLoadBalancer) {
			b.PortRules = append(b.PortRules, rule("all", 0, 65535, ""))
		}, want: field + ".portRules[1]: rules web and all both cover port 80"},
		"the same priority": {change: func(b *v1alpha1.NetworkLoadBalancer) {
			b.Members = []v1alpha1.BalancerMember{{RuleMember: prefer("a", "", 1)}, {RuleMember: prefer("b", "", 1)}}
		}, want: field + ".members[1].priority: a and b both have priority 1"},
		"the same priority for a rule": {change: func(b *v1alpha1.NetworkLoadBalancer) {
			b.PortRules[0].Members = []v1alpha1.RuleMember{prefer("a", "", 3), prefer("b", "", 3)}
		}, want: field + ".portRules[0].members[1].priority: a and b both have priority 3"},
		"other priorities for a rule": {change: func(b *v1alpha1.NetworkLoadBalancer) {
			b.Members = []v1alpha1.BalancerMember{{RuleMember: prefer("a", "", 1)}}
			b.PortRules[0].Members = []v1alpha1.RuleMember{prefer("b", "", 1)}
		}},
		"more members than may be": {spoil: func(o *snapshot.Objects) {
			for i := range 31 {
				o.Nodes = append(o.Nodes, &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprintf("n%d", i)}})
			}
		}, want: field + ": 33 nodes with 1 members each exceed the balancer's limit of 32 members"},
		"as many as may be": {spoil: func(o *snapshot.Objects) {
			for i := range 31 {
				o.Nodes = append(o.Nodes, &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprintf("n%d", i)}})
			}
			o.Resources[len(o.Resources)-1].Spec.PossibleOwners = []string{"a", "b", "n1"}
		}},
		"address of a group that fails over": {change: func(b *v1alpha1.NetworkLoadBalancer) { b.ClusterIP = "10.77.2.101/24" }, spoil: func(o *snapshot.Objects) {
			o.Resources[len(o.Resources)-1].CreationTimestamp.Time = made.Add(time.Hour)
		}, want: field + ".clusterIP: 10.77.2.101 is the address of Resource demo/shop-ip"},
		"address outside": {change: func(b *v1alpha1.NetworkLoadBalancer) { b.ClusterIP = "10.9.9.9/24" }, want: field + `.clusterIP: 10.9.9.9/24 is outside network "lan"`},
		"no such container": {change: func(b *v1alpha1.NetworkLoadBalancer) { b.Containers = []string{"web-1"} },
			want: field + `.containers[0]: group news has no Resource "web-1" of type Container`},
		"no container": {change: func(b *v1alpha1.NetworkLoadBalancer) { b.Containers = []string{"news-app"} },
			want: field + `.containers[0]: group news has no Resource "news-app" of type Container`},
		"a container on the host's network": {change: func(b *v1alpha1.NetworkLoadBalancer) { b.Containers = []string{"web-1"} },
			spoil: func(o *snapshot.Objects) { box(o, "web-1", "", true) },
			want:  field + ".containers[0]: container web-1 has network Host: the balancer forwards only to containers with network Private"},
		"a container that is not waited for": {change: func(b *v1alpha1.NetworkLoadBalancer) { b.Containers = []string{"web-1"} },
			spoil: func(o *snapshot.Objects) { box(o, "web-1", v1alpha1.ContainerNetworkPrivate, false) },
			want:  field + ".containers[0]: the balancer must depend on the container, alone or as one of several"},

		"an unknown node": {change: func(b *v1alpha1.NetworkLoadBalancer) {
			b.Members = []v1alpha1.BalancerMember{{RuleMember: weigh("c", 10)}}
		}, want: field + `.members[0].node: cluster demo has no node "c"`, warns: true},
		"an unknown node of a rule": {change: func(b *v1alpha1.NetworkLoadBalancer) { b.PortRules[0].Members = []v1alpha1.RuleMember{weigh("c", 10)} },
			want: field + `.portRules[0].members[0].node: cluster demo has no node "c"`, warns: true},
		"a setting of no container": {change: func(b *v1alpha1.NetworkLoadBalancer) {
			b.PortRules[0].Members = []v1alpha1.RuleMember{prefer("a", "web-1", 1)}
		}, want: field + `.portRules[0].members[0].container: "web-1" is not one of the balancer's containers`, warns: true},
		"weights that are all 0": {change: func(b *v1alpha1.NetworkLoadBalancer) {
			b.PortRules[0].Members = []v1alpha1.RuleMember{weigh("a", 0), weigh("b", 0)}
		}, want: field + ": no member serves rule web: every member has weight 0 or is suspended", warns: true},
		"one weight above 0": {change: func(b *v1alpha1.NetworkLoadBalancer) {
			b.PortRules[0].Members = []v1alpha1.RuleMember{weigh("a", 0)}
		}},
		"all suspended": {change: func(b *v1alpha1.NetworkLoadBalancer) {
			b.PortRules = nil
			b.Members = []v1alpha1.BalancerMember{{RuleMember: v1alpha1.RuleMember{Node: "a"}, Suspended: true}, {RuleMember: v1alpha1.RuleMember{Node: "b"}, Suspended: true}}
		}, want: field + ": no member serves traffic that no rule covers", warns: true},
		"hosts and containers": {change: func(b *v1alpha1.NetworkLoadBalancer) { b.Containers, b.AlsoHost = []string{"web-1"}, true },
			spoil: func(o *snapshot.Objects) { box(o, "web-1", v1alpha1.ContainerNetworkPrivate, true) }},
		"a host's server that is only an alternative": {change: func(b *v1alpha1.NetworkLoadBalancer) { b.Containers, b.AlsoHost = []string{"web-1"}, true },
			spoil: func(o *snapshot.Objects) {
				o.Resources[len(o.Resources)-1].Spec.DependsOn = nil
				box(o, "web-1", v1alpha1.ContainerNetworkPrivate, true)
			}, want: "spec.dependsOn: with alsoHost", warns: true},
		"nothing to depend on": {spoil: func(o *snapshot.Objects) { o.Resources[len(o.Resources)-1].Spec.DependsOn = nil },
			want: "spec.dependsOn: the balancer has no dependencies", warns: true},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			o := good()
			spread(o, func(b *v1alpha1.NetworkLoadBalancer) {
				if c.change != nil {
					c.change(b)
				}
			})
			if c.spoil != nil {
				c.spoil(o)
			}
			// What else is odd about such a cluster is not asked here.
			found := slices.DeleteFunc(Check(o).All(), func(f Finding) bool { return f.Name != "news-share" })
			texts := make([]string, 0, len(found))
			for _, f := range found {
				texts = append(texts, f.Text())
			}
			if c.want == "" && len(found) > 0 || c.want != "" && (len(found) != 1 || !strings.Contains(texts[0], c.want) || found[0].Warning != c.warns) {
				t.Errorf("found\n%s\nwant %q, a warning: %t", strings.Join(texts, "\n"), c.want, c.warns)
			}
		})
	}
}
