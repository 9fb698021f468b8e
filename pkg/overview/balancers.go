package overview

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/balance"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Balancer is a NetworkLoadBalancer with who answers its clients, by what the nodes say.
type Balancer struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Group     string `json:"group"`
	// Address that the members share, with the length of its network's prefix.
	Address string `json:"address"`
	Network string `json:"network"`
	Mode    string `json:"mode"`
	// HardwareAddress is the one that all members share.
	HardwareAddress string `json:"hardwareAddress,omitempty"`
	// Findings are what is wrong, the worst first.
	Findings []Finding      `json:"findings"`
	Rules    []BalancerRule `json:"rules"`
	// Members are those that the group is on, or may still be on: by node, and by container where containers answer.
	Members []BalancerMember `json:"members"`
}

// BalancerRule is a port rule.
type BalancerRule struct {
	Name            string `json:"name"`
	Ports           string `json:"ports"`
	Mode            string `json:"mode"`
	Affinity        string `json:"affinity,omitempty"`
	AffinityTimeout string `json:"affinityTimeout,omitempty"`
}

// BalancerMember is a node, or one of its containers, that answers clients.
type BalancerMember struct {
	Node      string `json:"node"`
	Container string `json:"container,omitempty"`
	// State is that of the balancer on the node; while that is Online, of the container; or of the node, if that is not up.
	State string `json:"state"`
	// Suspended members take no new clients until they are resumed, Leaving ones take none any more.
	Suspended bool `json:"suspended,omitempty"`
	Leaving   bool `json:"leaving,omitempty"`
	// Connections are all that are established on the node, told with the first of its members.
	Connections *int32 `json:"connections,omitempty"`
	// Shares are those of each rule, but for disabled ones, and at last of what no rule covers.
	Shares []MemberShare `json:"shares"`
	// Message is what the node says of it.
	Message string `json:"message,omitempty"`
}

// MemberShare is the part of a rule's clients that a member answers.
type MemberShare struct {
	// Rule is its name; empty for what no rule covers.
	Rule string `json:"rule"`
	// Percent of the clients that the member answers, and that weights, priorities and the members that are there ask for.
	Percent float64 `json:"percent"`
	Wanted  float64 `json:"wanted"`

	buckets, wanted int
}

// Ref names the member as the command line takes it: NODE or NODE/CONTAINER.
func (m *BalancerMember) Ref() string {
	if m.Container == "" {
		return m.Node
	}
	return m.Node + "/" + m.Container
}

// Shown is the state in a word.
func (m *BalancerMember) Shown() string {
	switch {
	case m.State != string(v1alpha1.ResourceOnline):
		return m.State
	case m.Leaving:
		return "Leaving"
	case m.Suspended:
		return "Suspended"
	}
	return m.State
}

// Balancers are those of a cluster, in the order of the objects.
func Balancers(o *snapshot.Objects) []Balancer {
	var list []Balancer
	for _, r := range o.Resources {
		if r.Spec.NetworkLoadBalancer != nil {
			list = append(list, BalancerOf(o, r))
		}
	}
	return list
}

// BalancerOf looks at one resource, which is of type NetworkLoadBalancer.
func BalancerOf(o *snapshot.Objects, r *v1alpha1.Resource) Balancer {
	spec, siblings := r.Spec.NetworkLoadBalancer, o.ResourcesByGroup()[snapshot.GroupKeyOf(r)]
	b := Balancer{
		Namespace: r.Namespace, Name: r.Name, Group: r.Spec.GroupName, Address: spec.ClusterIP, Network: spec.Network,
		Mode: string(cmp.Or(spec.Mode, v1alpha1.BalancerUnicast)), HardwareAddress: snapshot.HardwareAddress(spec),
		Findings: []Finding{}, Rules: []BalancerRule{}, Members: []BalancerMember{},
	}
	for i := range spec.PortRules {
		b.Rules = append(b.Rules, ruleOf(&spec.PortRules[i]))
	}
	i := slices.IndexFunc(o.Groups, func(g *v1alpha1.ResourceGroup) bool { return snapshot.Key(g) == snapshot.GroupKeyOf(r) })
	if i < 0 {
		b.refused(r)
		return b
	}
	w := &weighing{objects: o, balancer: r, siblings: siblings, settings: snapshot.BalancerSettings(spec, r.Generation), offers: map[model.NodeID]*balance.Offer{}}
	for n := range o.Groups[i].Status.Members {
		b.Members = append(b.Members, w.members(&o.Groups[i].Status.Members[n])...)
	}
	w.want(b.Members)
	b.judge(o.Groups[i], r, siblings)
	return b
}

func ruleOf(p *v1alpha1.PortRule) BalancerRule {
	r := BalancerRule{Name: p.Name, Ports: strconv.Itoa(int(p.StartPort)), Mode: string(cmp.Or(p.Mode, v1alpha1.PortRuleMultiple))}
	if p.EndPort != nil && *p.EndPort != p.StartPort {
		r.Ports += "-" + strconv.Itoa(int(*p.EndPort))
	}
	if p.Protocol != "" {
		r.Ports = string(p.Protocol) + " " + r.Ports
	}
	if r.Mode == string(v1alpha1.PortRuleMultiple) {
		r.Affinity = string(cmp.Or(p.Affinity, v1alpha1.AffinitySingle))
		if p.AffinityTimeout != nil {
			r.AffinityTimeout = p.AffinityTimeout.Duration.String()
		}
	}
	return r
}

// weighing finds out what the members would agree on, by the code by which they do.
type weighing struct {
	objects  *snapshot.Objects
	balancer *v1alpha1.Resource
	siblings []*v1alpha1.Resource
	settings balance.Settings
	offers   map[model.NodeID]*balance.Offer
}

// members are what one node has for the balancer, with the shares that it tells of.
func (w *weighing) members(m *v1alpha1.GroupMember) []BalancerMember {
	spec, told := w.balancer.Spec.NetworkLoadBalancer, snapshot.OnNode(w.balancer, m.Node)
	containers := slices.Sorted(slices.Values(spec.Containers))
	if len(containers) == 0 || spec.AlsoHost {
		containers = append([]string{""}, containers...)
	}
	state, message := w.stateOn(m, told)
	leaving := m.Withdrawn || state == string(v1alpha1.ResourceOfflinePending)
	offer := &balance.Offer{Name: m.Node, Generation: 1, Leaving: leaving, Settings: w.settings}
	var list []BalancerMember
	for i, c := range containers {
		member := BalancerMember{
			Node: m.Node, Container: c, State: state, Message: message, Leaving: leaving, Suspended: w.settings.Suspended(m.Node, c), Shares: []MemberShare{},
		}
		// One that is on its way is a member as soon as its host offers itself to the others.
		there := state == string(v1alpha1.ResourceOnline) || told != nil && told.Balancer != nil
		if is, why := w.containerOn(m.Node, c); c != "" && there && is != v1alpha1.ResourceOnline {
			member.State, member.Message, there = string(is), why, false
		}
		if there && w.up(m.Node) {
			offer.Containers = append(offer.Containers, c)
			if i == 0 && told.Balancer != nil {
				member.Connections = &told.Balancer.Connections
			}
		}
		list = append(list, member)
	}
	if len(offer.Containers) > 0 {
		w.offers[model.NodeID(m.NodeID)] = offer //nolint:gosec // the API bounds ids
	}
	return list
}

func (w *weighing) up(node string) bool {
	n := w.objects.Node(node)
	return n != nil && (n.Status.State == v1alpha1.NodeUp || n.Status.State == v1alpha1.NodePaused)
}

// stateOn is the balancer's on a node; of one that is not up what was said last means nothing.
func (w *weighing) stateOn(m *v1alpha1.GroupMember, told *v1alpha1.ResourceMember) (state, message string) {
	switch n := w.objects.Node(m.Node); {
	case n == nil:
		return string(v1alpha1.NodeUnknown), "the node no longer exists"
	case !w.up(m.Node):
		return string(cmp.Or(n.Status.State, v1alpha1.NodeUnknown)), "the node is down"
	case told == nil || told.State == "":
		return string(v1alpha1.ResourceOnlinePending), "the node has not reported the balancer's state yet"
	}
	return string(told.State), told.Message
}

func (w *weighing) containerOn(node, container string) (v1alpha1.ResourceState, string) {
	for _, r := range w.siblings {
		if r.Name == container {
			if said := snapshot.OnNode(r, node); said != nil {
				return cmp.Or(said.State, v1alpha1.ResourceOffline), said.Message
			}
		}
	}
	return v1alpha1.ResourceOffline, ""
}

// want puts beside the shares that the nodes tell of those that the members that are there would agree on from scratch.
func (w *weighing) want(members []BalancerMember) {
	plan := balance.Next(nil, w.offers)
	for i := range members {
		m := &members[i]
		place := slices.IndexFunc(plan.Members, func(p balance.Member) bool { return p.Node == m.Node && p.Container == m.Container })
		for n := range w.settings.Rules {
			r := &w.settings.Rules[n]
			if r.Mode == balance.Disabled {
				continue
			}
			wanted := 0
			if len(plan.Parts) > n && place >= 0 {
				for _, owner := range plan.Parts[n].Owners {
					if int(owner) == place {
						wanted += balance.Buckets / len(plan.Parts[n].Owners)
					}
				}
			}
			m.Shares = append(m.Shares, w.share(m, place, r.Name, wanted))
		}
		rest := 0
		if place >= 0 && int(plan.Rest) == place {
			rest = balance.Buckets
		}
		m.Shares = append(m.Shares, w.share(m, place, "", rest))
	}
}

// share is what a member has of a rule; nothing, whatever its node has said, if it is not there any more.
func (w *weighing) share(m *BalancerMember, place int, rule string, wanted int) MemberShare {
	s := MemberShare{Rule: rule, wanted: wanted}
	if told := snapshot.OnNode(w.balancer, m.Node); place >= 0 && told != nil && told.Balancer != nil {
		for _, share := range told.Balancer.Shares {
			if share.Rule == rule && share.Container == m.Container {
				s.buckets += int(share.Buckets)
			}
		}
	}
	s.Percent, s.Wanted = percent(s.buckets), percent(s.wanted)
	return s
}

// percent of all clients, to a tenth.
func percent(buckets int) float64 { return math.Round(1000*float64(buckets)/balance.Buckets) / 10 }

// WantedBuckets returns Wanted as a number of hash buckets.
func (s *MemberShare) WantedBuckets() int { return s.wanted }

// settled says that the member has what it is to have; which of several members has one bucket more than the others is no matter.
func (s *MemberShare) settled() bool { return max(s.buckets-s.wanted, s.wanted-s.buckets) <= 1 }

// Unsettled are the shares of a member that are not as wanted, in words. Clients of a rule with an affinityTimeout may stay with others for long, so
// that it counts only where a member has something that it is to have nothing of.
func (b *Balancer) Unsettled(m *BalancerMember) []string {
	var list []string
	for i := range m.Shares {
		s := &m.Shares[i]
		at := slices.IndexFunc(b.Rules, func(r BalancerRule) bool { return r.Name == s.Rule })
		if s.settled() || at >= 0 && b.Rules[at].AffinityTimeout != "" && s.wanted > 0 {
			continue
		}
		list = append(list, fmt.Sprintf("%s%% of %s instead of %s%%", number(s.Percent), ruleName(s.Rule), number(s.Wanted)))
	}
	return list
}

func ruleName(rule string) string { return cmp.Or(rule, "other traffic") }

func number(percent float64) string { return strconv.FormatFloat(percent, 'f', -1, 64) }
