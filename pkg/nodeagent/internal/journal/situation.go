package journal

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/derive"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/policy"
	"github.com/quorate/quorate/pkg/snapshot"
)

// groupSet holds the UIDs of groups.
type groupSet = map[string]bool

// situation is what one node knows about which groups are served, and where they could run. It is the input for
// weighing an exclusion (R17).
type situation struct {
	objects *snapshot.Objects
	// view has the members that hear each other, even if they cannot install it.
	view *membership.View
	// reports are the reports of members. Those from the time of an outage are left out.
	reports map[model.NodeID]*v1alpha1.AgentStatus
	// catchingUp has the members whose report may be from before an outage that has just ended. Such a report can show
	// that a member is worth keeping, but not that a group is down.
	catchingUp map[model.NodeID]bool
	// withoutAPI says that the statuses in objects are from before an outage.
	withoutAPI bool
}

// reportOf returns what a member says about a group. known is false without a current report.
func (s *situation) reportOf(id model.NodeID, g *v1alpha1.ResourceGroup) (report v1alpha1.AgentGroup, known bool) {
	agent := s.reports[id]
	if agent == nil {
		return report, false
	}
	uid := g.Identity()
	for i := range agent.Groups {
		if r := &agent.Groups[i]; r.UID == uid && (r.Generation == 0 || r.Generation == agent.Generation) {
			return *r, true
		}
	}
	return report, true
}

// runsOn reports whether a member is known to run the group, and to need neither a failover nor a proof for it.
func (s *situation) runsOn(id model.NodeID, g *v1alpha1.ResourceGroup) bool {
	r, _ := s.reportOf(id, g)
	awaitsProof := r.ProvenEpoch < r.Epoch && r.Online == nil && r.Floor <= r.Epoch
	return r.Epoch > 0 && r.FailoverWanted == nil && !awaitsProof
}

func (s *situation) runs(g *v1alpha1.ResourceGroup) bool {
	return slices.ContainsFunc(s.view.Members, func(m model.Member) bool { return s.runsOn(m.ID, g) })
}

// holders returns the members that the assignment allows to run the group.
func (s *situation) holders(g *v1alpha1.ResourceGroup) (ids []model.NodeID) {
	add := func(id model.NodeID, generation model.Generation) {
		if s.view.HasMember(model.Member{ID: id, Generation: generation}) {
			ids = append(ids, id)
		}
	}
	a := snapshot.Assignment(g.Status.Assignment)
	if next := a.Successor(); next != nil {
		add(next.ID, next.Generation)
	} else if a.Node != "" {
		add(a.ID, a.Generation)
	}
	for _, m := range g.Status.Members {
		add(model.NodeID(m.NodeID), model.Generation(m.Generation))
	}
	return ids
}

// holdsAny reports whether a member runs a group, or may run one.
func (s *situation) holdsAny(id model.NodeID) bool {
	return slices.ContainsFunc(s.objects.Groups, func(g *v1alpha1.ResourceGroup) bool {
		return slices.Contains(s.holders(g), id) || s.runsOn(id, g)
	})
}

func wantedOnline(g *v1alpha1.ResourceGroup) bool {
	return g.Spec.DesiredState != v1alpha1.DesiredOffline && g.DeletionTimestamp == nil
}

// isCurrent reports whether a member's report shows all that the member runs.
func (s *situation) isCurrent(id model.NodeID) bool { return s.reports[id] != nil && !s.catchingUp[id] }

// down returns the groups that wait for a decision or a start. A silent owner is assumed to serve.
func (s *situation) down() groupSet {
	down := groupSet{}
	for _, g := range s.objects.Groups {
		holders := s.holders(g)
		silent := slices.ContainsFunc(holders, func(id model.NodeID) bool { return !s.isCurrent(id) })
		givenUp := len(holders) > 0 && g.Status.FailedSince != nil
		if wantedOnline(g) && !silent && !givenUp && !s.runs(g) {
			down[g.Identity()] = true
		}
	}
	return down
}

// gain counts the groups of down that the other members could serve once these have left.
func (s *situation) gain(down groupSet, leaving ...model.NodeID) int {
	if len(down) == 0 {
		return 0
	}
	cluster := s.snapshot()
	if !s.withoutAPI || policy.Placeable(cluster, down, nil) > 0 {
		return policy.Placeable(cluster, down, leaving)
	}
	// No member seems fit, but the statuses may date from a shutdown. Only the specs are reliable then.
	count := 0
	for i := range cluster.Groups {
		g := &cluster.Groups[i]
		mayOwn := func(n model.Node) bool {
			stays := s.view.Has(n.ID) && !slices.Contains(leaving, n.ID)
			return stays && !n.Reported && (g.PossibleOwners == nil || slices.Contains(g.PossibleOwners, n.Name))
		}
		if down[g.UID] && slices.ContainsFunc(cluster.Nodes, mayOwn) {
			count++
		}
	}
	return count
}

// loss counts the groups of served that no other member could take from this one.
func (s *situation) loss(served groupSet, leaving model.NodeID) int {
	return len(served) - policy.Placeable(s.snapshot(), served, []model.NodeID{leaving})
}

// snapshot translates the objects as if the view and the reports had been published.
func (s *situation) snapshot() *model.Snapshot {
	view := &v1alpha1.AgentView{Quorate: true}
	for _, m := range s.view.Members {
		member := v1alpha1.AgentViewMember{ID: int32(m.ID), Generation: int64(m.Generation), ReachesAPI: true}
		view.Members = append(view.Members, member)
	}
	o := *s.objects
	o.Fresh = true
	o.Nodes = nil
	for _, shared := range s.objects.Nodes {
		var agent v1alpha1.AgentStatus
		if report := s.reports[model.NodeID(shared.Status.ID)]; report != nil {
			agent = *report
		} else if shared.Status.Agent != nil {
			agent = *shared.Status.Agent
		}
		agent.View = view
		n := *shared
		n.Status.Agent = &agent
		o.Nodes = append(o.Nodes, &n)
	}
	return derive.Model(&o)
}

// requestWaits reports whether an operator waits for a group to stop or to move, and the other members could see to
// that once these have left.
func (s *situation) requestWaits(leaving ...model.NodeID) bool {
	leaves := func(name string) bool {
		n := s.objects.Node(name)
		return n != nil && slices.Contains(leaving, model.NodeID(n.Status.ID))
	}
	for _, g := range s.objects.Groups {
		holders := s.holders(g)
		if len(holders) == 0 || g.Spec.Maintenance {
			continue
		}
		move := snapshot.MoveRequest(g)
		mustMove := move != nil && !leaves(move.Target) || slices.ContainsFunc(holders, s.drained)
		if !wantedOnline(g) || mustMove && s.gain(groupSet{g.Identity(): true}, append(holders, leaving...)...) > 0 {
			return true
		}
	}
	return false
}

func (s *situation) drained(id model.NodeID) bool {
	n := s.objects.NodeByID(int32(id))
	return n != nil && (n.Spec.Availability == v1alpha1.AvailabilityDrained || n.Status.Cordoned || beingDeleted(n))
}

func beingDeleted(n *v1alpha1.Node) bool { return n.DeletionTimestamp != nil }

// namesakeElsewhere reports whether a member other than this one runs an erased group with the name of g.
func (s *situation) namesakeElsewhere(g *v1alpha1.ResourceGroup, than model.NodeID) bool {
	for id, report := range s.reports {
		if id != than && showsNamesake(report, g) {
			return true
		}
	}
	return false
}

// lastReport returns what a member last said about a group, even if that may be outdated, or nil.
func (s *situation) lastReport(
	n *v1alpha1.Node, p *membership.PeerStatus, g *v1alpha1.ResourceGroup,
) *v1alpha1.AgentGroup {
	if current, found := s.reportOf(p.ID, g); found {
		return &current
	}
	report := snapshot.AgentReport(n, g.Identity())
	if report != nil && report.Generation != int64(p.Generation) {
		return nil // what an earlier generation ran has stopped (O3)
	}
	return report
}
