package validation

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/balance"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// balancers refuses what members could not agree on (A48).
func balancers(s *scope) []Finding {
	return s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		b := r.Spec.NetworkLoadBalancer
		if b == nil || s.groups[snapshot.GroupKeyOf(r)] == nil {
			return Finding{}, false
		}
		if g := s.groups[snapshot.GroupKeyOf(r)]; !snapshot.Balanced(g) {
			return certain(aboutResource(r, "spec.type", v1alpha1.ReasonInvalid,
				fmt.Sprintf("a NetworkLoadBalancer runs on several nodes at once, but group %s has mode Failover: create a group of mode "+
					"LoadBalanced for the balancer and its backends", g.Name))), true
		}
		for _, check := range []func(*v1alpha1.Resource, *v1alpha1.NetworkLoadBalancer) (Finding, bool){rulesOverlap, samePriorities, s.balancedContainers, s.tooManyMembers} {
			if f, bad := check(r, b); bad {
				return f, true
			}
		}
		return Finding{}, false
	})
}

func lastPort(p *v1alpha1.PortRule) int32 {
	if p.EndPort != nil {
		return *p.EndPort
	}
	return p.StartPort
}

func rulesOverlap(r *v1alpha1.Resource, b *v1alpha1.NetworkLoadBalancer) (Finding, bool) {
	for i := range b.PortRules {
		for j := range b.PortRules[:i] {
			p, o := &b.PortRules[i], &b.PortRules[j]
			if p.StartPort <= lastPort(o) && o.StartPort <= lastPort(p) && (p.Protocol == o.Protocol || p.Protocol == "" || o.Protocol == "") {
				return certain(aboutResource(r, fmt.Sprintf("spec.networkLoadBalancer.portRules[%d]", i), v1alpha1.ReasonInvalid,
					fmt.Sprintf("rules %s and %s both cover port %d: port ranges must not overlap", o.Name, p.Name, max(p.StartPort, o.StartPort)))), true
			}
		}
	}
	return Finding{}, false
}

func samePriorities(r *v1alpha1.Resource, b *v1alpha1.NetworkLoadBalancer) (Finding, bool) {
	var all []v1alpha1.RuleMember
	for _, m := range b.Members {
		all = append(all, m.RuleMember)
	}
	if f, bad := samePriority(r, "spec.networkLoadBalancer.members", all); bad {
		return f, true
	}
	for i := range b.PortRules {
		if f, bad := samePriority(r, fmt.Sprintf("spec.networkLoadBalancer.portRules[%d].members", i), b.PortRules[i].Members); bad {
			return f, true
		}
	}
	return Finding{}, false
}

func samePriority(r *v1alpha1.Resource, field string, members []v1alpha1.RuleMember) (Finding, bool) {
	taken := map[int32]string{}
	for i, m := range members {
		if m.Priority == nil {
			continue
		}
		name := m.Node
		if m.Container != "" {
			name += "/" + m.Container
		}
		if other, found := taken[*m.Priority]; found {
			return certain(aboutResource(r, fmt.Sprintf("%s[%d].priority", field, i), v1alpha1.ReasonInvalid,
				fmt.Sprintf("%s and %s both have priority %d: priorities must be unique", other, name, *m.Priority))), true
		}
		taken[*m.Priority] = name
	}
	return Finding{}, false
}

// balancedContainers wants containers that the host can hand clients on to, and that are there before the balancer.
func (s *scope) balancedContainers(r *v1alpha1.Resource, b *v1alpha1.NetworkLoadBalancer) (Finding, bool) {
	providers := providerNames(r)
	for i, name := range b.Containers {
		field := fmt.Sprintf("spec.networkLoadBalancer.containers[%d]", i)
		switch c := s.sibling(r, name); {
		case c == nil && slices.Contains(providers, name):
			// missingDependencies reports it, and the balancer continues with its other containers.
		case c == nil || c.Spec.Container == nil:
			return aboutResource(r, field, s.lacking(r),
				fmt.Sprintf("group %s has no Resource %q of type Container", r.Spec.GroupName, name)).
				missing("Resource", name), true
		case memberFault(b, name, c.Spec.Container) != "":
			return aboutResource(r, field, v1alpha1.ReasonInvalid, memberFault(b, name, c.Spec.Container)), true
		case !s.reaches(r, func(p *v1alpha1.Resource) bool { return p.Name == name }):
			return aboutResource(r, field, s.lacking(r),
				fmt.Sprintf("the balancer must depend on the container, alone or as one of several: add {name: %s} or {anyOf: [...]} to spec.dependsOn", name)), true
		}
	}
	return Finding{}, false
}

func (s *scope) tooManyMembers(r *v1alpha1.Resource, b *v1alpha1.NetworkLoadBalancer) (Finding, bool) {
	nodes, each := len(s.memberNodes(r)), max(1, len(b.Containers))
	if b.AlsoHost {
		each++
	}
	return aboutResource(r, "spec.networkLoadBalancer", v1alpha1.ReasonInvalid,
		fmt.Sprintf("%d nodes with %d members each exceed the balancer's limit of %d members: list fewer nodes in possibleOwners", nodes, each, balance.MaxMembers)), nodes*each > balance.MaxMembers
}

// idleBalancers warns of what a balancer's settings do not do: nodes and containers that are not there, clients that nobody answers, and a share that
// stays with a node whose application has failed.
func idleBalancers(s *scope) []Finding {
	var found []Finding
	for _, r := range s.Resources {
		b := r.Spec.NetworkLoadBalancer
		if b == nil {
			continue
		}
		if g := s.groups[snapshot.GroupKeyOf(r)]; g == nil || !snapshot.Balanced(g) {
			continue
		}
		found = append(found, s.unknownMembers(r, b)...)
		if len(r.Spec.DependsOn) == 0 {
			found = append(found, warn(aboutResource(r, "spec.dependsOn", v1alpha1.ReasonInvalid,
				"the balancer has no dependencies, so a node keeps receiving clients after its backend has failed: add the backend here")))
		} else if b.AlsoHost && !dependsOnHostServer(r, b) {
			found = append(found, warn(aboutResource(r, "spec.dependsOn", v1alpha1.ReasonInvalid,
				"with alsoHost, a host keeps receiving clients after its own server has failed: add that server here, by name")))
		}
		if f, bad := s.unanswered(r, b); bad {
			found = append(found, f)
		}
	}
	return found
}

// dependsOnHostServer reports whether the balancer has a dependency that none of its containers can satisfy.
func dependsOnHostServer(r *v1alpha1.Resource, b *v1alpha1.NetworkLoadBalancer) bool {
	isContainer := func(name string) bool { return slices.Contains(b.Containers, name) }
	return slices.ContainsFunc(r.Spec.DependsOn, func(d v1alpha1.Dependency) bool {
		return !isContainer(d.Name) && !slices.ContainsFunc(d.AnyOf, isContainer)
	})
}

func (s *scope) unknownMembers(r *v1alpha1.Resource, b *v1alpha1.NetworkLoadBalancer) []Finding {
	var found []Finding
	look := func(field string, m *v1alpha1.RuleMember) {
		if len(s.nodes) > 0 && !s.nodes[m.Node] {
			found = append(found, warn(aboutResource(r, field+".node", v1alpha1.ResourceReasonUnknownNode,
				fmt.Sprintf("cluster %s has no node %q", s.Name, m.Node)).missing("Node", m.Node)))
		}
		if m.Container != "" && !slices.Contains(b.Containers, m.Container) {
			found = append(found, warn(aboutResource(r, field+".container", v1alpha1.ReasonInvalid,
				fmt.Sprintf("%q is not one of the balancer's containers, so this has no effect: add it to spec.networkLoadBalancer.containers", m.Container))))
		}
	}
	for i := range b.Members {
		look(fmt.Sprintf("spec.networkLoadBalancer.members[%d]", i), &b.Members[i].RuleMember)
	}
	for i := range b.PortRules {
		for j := range b.PortRules[i].Members {
			look(fmt.Sprintf("spec.networkLoadBalancer.portRules[%d].members[%d]", i, j), &b.PortRules[i].Members[j])
		}
	}
	return found
}

// unanswered looks for clients that nobody answers even when all nodes are up.
func (s *scope) unanswered(r *v1alpha1.Resource, b *v1alpha1.NetworkLoadBalancer) (Finding, bool) {
	containers := b.Containers
	if len(containers) == 0 || b.AlsoHost {
		containers = append([]string{""}, containers...)
	}
	var members []balance.Member
	for _, node := range s.memberNodes(r) {
		for _, c := range containers {
			members = append(members, balance.Member{ID: model.NodeID(len(members) + 1), Node: node, Container: c}) //nolint:gosec // tooManyMembers refuses more than a few
		}
	}
	settings := snapshot.BalancerSettings(b, 0)
	rules := settings.Unanswered(members)
	if len(members) == 0 || len(members) > balance.MaxMembers || len(rules) == 0 {
		return Finding{}, false
	}
	names := "traffic that no rule covers"
	if rules[0] != "" {
		names = "rule " + rules[0]
	}
	return warn(aboutResource(r, "spec.networkLoadBalancer", v1alpha1.ReasonInvalid,
		fmt.Sprintf("no member serves %s: every member has weight 0 or is suspended", names))), true
}

// memberNodes are the nodes that may have the group, in order.
func (s *scope) memberNodes(r *v1alpha1.Resource) []string {
	owners := snapshot.PossibleOwners(s.resources[snapshot.GroupKeyOf(r)])
	return slices.DeleteFunc(sortedKeys(s.nodes), func(n string) bool { return owners != nil && !slices.Contains(owners, n) })
}
