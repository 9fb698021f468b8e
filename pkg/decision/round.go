package decision

import (
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/policy"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/status"
	"github.com/quorate/quorate/pkg/validation"
)

// Round is one decision about a cluster with all that was looked at for it.
type Round struct {
	// Objects have the specs that are in effect.
	Objects  *snapshot.Objects
	Findings *validation.Findings
	// Snapshot has the groups in the order of Objects.
	Snapshot *model.Snapshot
	Plan     policy.Result
	Now      time.Time
	// ChangedAt, if set, replaces Now as the transition time of the conditions that Status computes.
	ChangedAt time.Time

	// written are the objects with their specs as written; resolution turns them into Objects.
	written    *snapshot.Objects
	resolution *validation.Resolution

	byGroup map[model.GroupKey][]*v1alpha1.Resource
	leaving map[model.GroupKey][]*v1alpha1.Resource // by the group that they were moved from
	nodes   map[string]*v1alpha1.Node
	decided map[model.GroupKey]*policy.Decision
	// changed are the places of the groups that the round looked at; nil for all.
	changed []int
	// obstacles are computed when the status of the first promotable group needs them.
	obstacles func() map[model.GroupKey]policy.Obstacles
}

// Changed are the places of the groups that the round looked at; nil for all.
func (r *Round) Changed() []int { return r.changed }

// NewRound looks at the objects and decides. highestView is the highest number of a view that was ever seen of the cluster (O6); 0
// when that is not known.
func NewRound(o *snapshot.Objects, highestView uint64, now time.Time) *Round {
	return newRound(o, highestView, now, false)
}

// NewAutonomousRound is NewRound for agents that decide through their journal.
func NewAutonomousRound(o *snapshot.Objects, highestView uint64, now time.Time) *Round {
	return newRound(o, highestView, now, true)
}

// NewSessionRound is NewAutonomousRound with the absent nodes that are known to run nothing.
func NewSessionRound(o *snapshot.Objects, highestView uint64, now time.Time, departed []model.NodeID) *Round {
	return newRound(o, highestView, now, true, departed...)
}

func newRound(o *snapshot.Objects, highestView uint64, now time.Time, autonomous bool, departed ...model.NodeID) *Round {
	written, resolution := o, validation.Resolve(o)
	o, findings := resolution.Objects(o), resolution.Findings
	s := snapshot.Build(o, snapshot.Options{Invalid: findings.InvalidGroups(o), HighestView: highestView})
	s.Autonomous = autonomous
	for i := range s.Nodes {
		s.Nodes[i].Reported = s.Nodes[i].Reported || slices.Contains(departed, s.Nodes[i].ID)
	}
	r := &Round{
		written: written, resolution: resolution,
		Objects: o, Findings: findings, Snapshot: s, byGroup: o.ResourcesByGroup(), leaving: o.Leaving(), Now: now,
		nodes: make(map[string]*v1alpha1.Node, len(o.Nodes)), decided: map[model.GroupKey]*policy.Decision{},
		obstacles: obstaclesOf(s),
	}
	for _, n := range o.Nodes {
		r.nodes[n.Name] = n
	}
	// A cluster whose object is gone decides nothing; its groups are only let go.
	if o.Cluster != nil {
		r.Plan = policy.Plan(s, now)
	}
	for i := range r.Plan.Decisions {
		r.decided[r.Plan.Decisions[i].Group] = &r.Plan.Decisions[i]
	}
	return r
}

func obstaclesOf(s *model.Snapshot) func() map[model.GroupKey]policy.Obstacles {
	return sync.OnceValue(func() map[model.GroupKey]policy.Obstacles { return policy.PromotionObstacles(s) })
}

// Decision is what was decided about the group; nil for nothing.
func (r *Round) Decision(key model.GroupKey) *policy.Decision { return r.decided[key] }

// Resources are those of the group.
func (r *Round) Resources(key model.GroupKey) []*v1alpha1.Resource { return r.byGroup[key] }

// Next is when to look again although nothing changes; 0 for never.
func (r *Round) Next() time.Duration {
	next := r.Plan.NextCheck
	if deadline := r.nextDeparture(); !deadline.IsZero() && (next.IsZero() || deadline.Before(next)) {
		next = deadline
	}
	if next.IsZero() {
		return 0
	}
	return max(next.Sub(r.Now), time.Millisecond)
}

// Status computes the status of a group after the decision. g is the i-th group of Objects, or a newer version of its metadata.
func (r *Round) Status(g *v1alpha1.ResourceGroup, i int, d *policy.Decision) *v1alpha1.ResourceGroupStatus {
	key := snapshot.Key(g)
	g = r.resolution.Group(g)
	facts := &status.GroupFacts{
		Group: g, Resources: r.byGroup[key], Leaving: r.leaving[key], Model: &r.Snapshot.Groups[i], View: r.Snapshot.View, Decision: d, Note: r.Plan.Groups[key], Now: r.Now,
	}
	owner := ""
	if a := g.Status.Assignment; a != nil {
		owner = a.Node
	}
	if d != nil && (d.Kind == policy.Assign || d.Kind == policy.Withdraw) {
		owner = d.Assignment.Node
	}
	facts.ChangedAt = r.ChangedAt
	if facts.Model.Promotable {
		facts.Obstacles = r.obstacles()[key]
	}
	facts.Owner, facts.Nodes = r.nodes[owner], r.Objects.Nodes
	facts.PowerFencing = slices.ContainsFunc(r.Snapshot.Nodes, func(n model.Node) bool { return n.Name == owner && n.PowerFencing })
	if found, bad := r.Findings.GroupError(g, facts.Resources); bad {
		facts.Invalid = &found
	}
	facts.Warnings = r.Findings.OfGroup(key)
	facts.Refused, facts.MissingDependency = r.resolution.OfGroup(key), r.Findings.MissingDependency(facts.Resources)
	after := status.Group(facts)
	after.Accepted = r.resolution.AcceptedGroup(g)
	return after
}
