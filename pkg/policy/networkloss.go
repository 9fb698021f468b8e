package policy

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

// NetworkLoss describes a node that its clients no longer reach.
type NetworkLoss struct {
	Node    model.NodeID
	Network string
	// Groups serve clients on the network from that node.
	Groups map[model.GroupKey]bool
	// Reached names the other nodes that are known to reach the network.
	Reached []string
}

// Successors returns, for each group of the loss, the node that would serve it if its resources failed now. A group
// without an entry would only stop, so its owner should keep serving the clients that still reach it.
//
// It makes the plan that would follow the failures. Every rule of placement therefore applies, and the groups compete
// for capacity as they would then.
func Successors(s *model.Snapshot, loss NetworkLoss, now time.Time) map[model.GroupKey]string {
	p := newPlanner(loss.applied(s, now), now)
	p.plan()

	successors := map[model.GroupKey]string{}
	for i := range p.groups {
		g := &p.groups[i]
		if !loss.Groups[g.Key] {
			continue
		}
		if node := p.successor(g, loss.Reached); node != "" {
			successors[g.Key] = node
		}
	}
	return successors
}

// successor returns the one of the nodes that serves the group once the plan is carried out, or "".
func (p *planner) successor(g *groupState, nodes []string) string {
	mayStart := p.wouldPlace(g) && g.Namesake == "" && p.missingProvider(g) == ""
	for i := range p.nodes {
		n := &p.nodes[i]
		if !slices.Contains(nodes, n.Name) {
			continue
		}
		serves := mayStart && g.next == i
		if g.Mode == model.ModeLoadBalanced {
			isMember := func(m model.GroupMember) bool { return m.ID == n.ID && !m.Withdrawn && p.alive(m.Owner()) }
			serves = slices.ContainsFunc(g.Members, isMember) || mayStart && p.mayTake(g, n)
		}
		if serves {
			return n.Name
		}
	}
	return ""
}

// applied returns a copy of the snapshot in which the node has reported the loss.
func (loss NetworkLoss) applied(s *model.Snapshot, now time.Time) *model.Snapshot {
	out := *s
	out.Nodes = slices.Clone(s.Nodes)
	for i := range out.Nodes {
		n := &out.Nodes[i]
		// The nodes' statuses may be older than what the caller knows.
		n.Isolated = slices.DeleteFunc(slices.Clone(n.Isolated), func(name string) bool { return name == loss.Network })
		if slices.Contains(loss.Reached, n.Name) {
			continue
		}
		n.Reached = maps.Clone(n.Reached)
		delete(n.Reached, loss.Network)
		if n.ID != loss.Node && n.Availability != model.Drained {
			n.Availability = model.Paused // it keeps what it has, but is no better than the owner
		}
	}

	out.Groups = slices.Clone(s.Groups)
	for i := range out.Groups {
		g := &out.Groups[i]
		if loss.Groups[g.Key] && g.Assignment.Node != "" && g.Assignment.ID == loss.Node {
			g.Reports = loss.withFailure(g, now)
		}
	}
	return &out
}

// withFailure returns the group's reports with its owner's request for a failover.
func (loss NetworkLoss) withFailure(g *model.Group, now time.Time) []model.OwnerReport {
	a := &g.Assignment
	reports := slices.Clone(g.Reports)
	i := slices.IndexFunc(reports, func(r model.OwnerReport) bool { return r.ID == a.ID && r.Generation == a.Generation })
	if i < 0 {
		i = len(reports)
		reports = append(reports, model.OwnerReport{Node: a.Node, ID: a.ID, Generation: a.Generation, Running: a.Epoch})
	}

	r := &reports[i]
	if r.FailoverWanted == "" || r.FailoverEpoch != a.Epoch {
		r.FailoverWanted = loss.Network // the resource's name appears only in messages
		r.FailoverEpoch = a.Epoch
		r.FailedAt = now
		r.FailedNetwork = loss.Network
		r.Unmet = model.PreconditionNetwork
	}
	return reports
}
