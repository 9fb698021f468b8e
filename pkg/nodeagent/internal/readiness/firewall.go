package readiness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"syscall"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/policy"
	"github.com/quorate/quorate/pkg/snapshot"
)

// successorsAge is how long the successors are used while no probe begins to fail. Finding them needs a plan for the whole cluster.
const successorsAge = time.Minute

// standbyChecks probes the hosts that would take this host's groups over.
type standbyChecks struct {
	portChecks
	successors map[model.GroupKey]string
	plannedAt  time.Time
}

// checkStandbys reports the connections and packets that would not reach a group's next owner.
func (c *Checker) checkStandbys(ctx context.Context, r *round) []v1alpha1.AgentProblem {
	s := &c.standbys
	served := r.groupsServedHere(c.Report())
	if len(served) == 0 {
		*s = standbyChecks{}
		return nil
	}

	// A probe also fails when the successor has died or lost its network. A new plan no longer names such a host.
	if s.anyNewFailure() || time.Since(s.plannedAt) > successorsAge {
		s.successors = c.cfg.Successors(r.lossOf(served))
		s.plannedAt = time.Now()
	}

	var probes []servedPort
	for _, g := range served {
		if n := r.Node(s.successors[g.key]); n != nil {
			probes = append(probes, g.firewallProbes(n)...)
			probes = append(probes, g.sizeProbes(r, n)...)
		}
	}

	// Groups with the same network and successor share a probe of the packet size.
	slices.SortFunc(probes, func(a, b servedPort) int { return cmp.Compare(a.key(), b.key()) })
	return s.check(ctx, slices.CompactFunc(probes, func(a, b servedPort) bool { return a.key() == b.key() }))
}

// anyNewFailure reports whether a probe has failed, but not often enough to be reported.
func (c *portChecks) anyNewFailure() bool {
	for _, s := range c.failures {
		if s.rounds > 0 && s.rounds < confirmUnreachable {
			return true
		}
	}
	return false
}

// ownGroup is a group whose virtual IPs this host serves.
type ownGroup struct {
	key model.GroupKey
	// networks have the virtual IPs.
	networks []string
	virtual  []netip.Prefix
	// ports are by resource.
	ports map[string][]int32
}

// groupsServedHere leaves out the ports of containers with a network of their own, whose traffic does not pass the host's
// input rules.
func (r *round) groupsServedHere(own *v1alpha1.AgentFingerprints) []ownGroup {
	var list []ownGroup
	for _, g := range r.Groups {
		if g.Status.Owner != r.self.Name || g.Spec.Maintenance {
			continue
		}

		resources := r.byGroup[snapshot.Key(g)]
		virtual, networks := onlineAddresses(g, resources)
		if len(virtual) == 0 {
			continue
		}

		ports := map[string][]int32{}
		for _, resource := range resources {
			if d := typespec.Describe(&resource.Spec); !d.OwnNetwork && own != nil {
				ports[typespec.ProblemObject(resource)] = portsOf(withProbeHosts(resource, resources), d, virtual, own)
			}
		}
		list = append(list, ownGroup{snapshot.Key(g), networks, virtual, ports})
	}
	return list
}

// lossOf describes a failure of this host's groups that any other member could make up for.
func (r *round) lossOf(served []ownGroup) policy.NetworkLoss {
	loss := policy.NetworkLoss{Node: r.members.Self.ID, Network: "served ports", Groups: map[model.GroupKey]bool{}}
	for _, g := range served {
		loss.Groups[g.key] = true
	}

	for _, n := range r.Nodes {
		if n != r.self && r.members.View != nil && r.members.View.Has(model.NodeID(n.Status.ID)) {
			loss.Reached = append(loss.Reached, n.Name)
		}
	}
	return loss
}

// firewallProbes returns the group's ports at a standby's own addresses.
func (p *ownGroup) firewallProbes(standby *v1alpha1.Node) []servedPort {
	var probes []servedPort
	for object, ports := range p.ports {
		for _, port := range ports {
			probes = append(probes, servedPort{
				object: object + " on " + standby.Name, owner: standby.Name, port: port,
				addresses: p.addressesOf(standby, p.networks...), standby: true, known: true,
			})
		}
	}
	return probes
}

// addressesOf returns a node's own addresses on the networks, as far as they have the family of a virtual IP.
func (p *ownGroup) addressesOf(n *v1alpha1.Node, networks ...string) []netip.Prefix {
	var list []netip.Prefix
	for _, a := range n.Spec.Addresses {
		address, err := netip.ParseAddr(a.Address)
		sameFamily := slices.ContainsFunc(p.virtual, func(v netip.Prefix) bool { return v.Addr().Is4() == address.Is4() })
		if err == nil && sameFamily && slices.Contains(networks, a.Network) {
			list = append(list, netip.PrefixFrom(address, address.BitLen()))
		}
	}
	return list
}

// probeFirewall returns nil if a connection attempt reaches the standby's TCP stack. No server listens there yet, so a reset
// shows that as well as an accepted connection does.
func (p *servedPort) probeFirewall(ctx context.Context) *v1alpha1.AgentProblem {
	var found *v1alpha1.AgentProblem
	for _, address := range p.addresses {
		target := netip.AddrPortFrom(address.Addr(), uint16(p.port))
		switch err := knock(ctx, target, defaultHops); {
		case err == nil, errors.Is(err, syscall.ECONNREFUSED):
			return nil
		case lacksRoute(err):
		default:
			message := fmt.Sprintf("the standby %s does not admit connections to %s: %v", p.owner, target, cmp.Or(errors.Unwrap(err), err))
			found = &v1alpha1.AgentProblem{Reason: problem.PortUnreachable, Cause: problem.OnStandby, Object: p.object, Message: message}
		}
	}
	return found
}
