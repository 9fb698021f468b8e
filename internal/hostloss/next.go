package hostloss

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// NoCheckpoint is the version of a host that has no save.
	NoCheckpoint = "none"
	// settleTime is how long an observation must last before it costs data. Instances change their reports while they start.
	settleTime = 5 * time.Second
	// workloadsFirst is how long a rebuild of the API waits for the other groups. It takes minutes, and they do not need it.
	workloadsFirst = 30 * time.Second
)

// step is one request to the cluster.
type step struct {
	// text describes the step, and identifies it from one observation to the next.
	text string
	// after is how long the step must have been needed before it is taken.
	after time.Duration
	// once says that a success is final, whether or not an observation shows it. final says that a failure is.
	once, final bool
	// promotes names the group, and node the host, for which the step forces a promotion.
	promotes, node string
	do             func(ctx context.Context, c Cluster, out io.Writer) error
}

// obstacle is something that still keeps a service from running.
type obstacle struct {
	name, text string
	// stuck says that nothing is under way that would remove it.
	stuck bool
}

// round is what one observation calls for. The command is done when it has neither steps nor obstacles.
type round struct {
	steps     []step
	obstacles []obstacle
}

// next decides what to do. promoted has the node on which this run has forced a promotion, by the name of the group.
func (p *plan) next(s *State, reason string, promoted map[string]string) round {
	if !s.Quorum {
		return p.withoutQuorum(s, reason)
	}

	r := round{steps: p.confirmations(s, reason)}
	groups := groupsOf(s.Objects)
	for _, g := range groups {
		r.steps = append(r.steps, p.checkpoints(s, g)...)
	}

	// The agents check a confirmation and a checkpoint themselves. All other steps rely on the statuses.
	if s.Doubt != "" {
		r.obstacles = []obstacle{{name: "statuses", text: "the state of the groups is unknown: " + s.Doubt}}
		groups = nil
	}

	var controlPlane *group
	for _, g := range groups {
		if snapshot.IsControlPlane(g.ResourceGroup) {
			controlPlane = g
		} else if !g.serves() {
			p.restore(&r, s, g, promoted[g.name()])
		}
	}
	p.restoreAPI(&r, s, controlPlane)
	return r
}

func (p *plan) withoutQuorum(s *State, reason string) round {
	if !p.forces || checkAllNamed(s, p.gone) != nil {
		text := "the cluster has lost quorum or another host since the command began: repeat the command"
		return round{obstacles: []obstacle{{name: "quorum", text: text, stuck: true}}}
	}
	return round{steps: []step{{
		text: "forcing quorum on " + s.Node,
		do:   func(ctx context.Context, c Cluster, _ io.Writer) error { return c.ForceQuorum(ctx, p.gone, reason) },
	}}}
}

// confirmations gives the proof that groups and pods may be waiting for.
func (p *plan) confirmations(s *State, reason string) []step {
	var steps []step
	for _, name := range p.gone {
		n := s.Objects.Node(name)
		neverRan := n.Status.Generation == 0
		if neverRan || n.Status.Fencing != nil && n.Status.Fencing.Generation >= n.Status.Generation {
			continue
		}
		steps = append(steps, step{
			text: fmt.Sprintf("confirming that %s is off (generation %d)", name, n.Status.Generation),
			once: true,
			do:   func(ctx context.Context, c Cluster, _ io.Writer) error { return c.ConfirmOff(ctx, n, reason) },
		})
	}
	return steps
}

// checkpoints releases the starts that wait. The consent names the gone hosts, and the agent keeps waiting for any other.
func (p *plan) checkpoints(s *State, g *group) []step {
	var steps []step
	for _, r := range g.resources {
		version, waits := s.Checkpoints[r.Identity()]
		if !waits || !p.atRisk[r.Identity()] {
			continue
		}
		steps = append(steps, step{
			text: fmt.Sprintf("letting %s/%s start without %s, from checkpoint %s", r.Namespace, r.Name, p.names(), version),
			do: func(ctx context.Context, c Cluster, _ io.Writer) error {
				return c.AcceptCheckpoint(ctx, r, version+"/"+problem.NodeList(p.gone))
			},
		})
	}
	return steps
}

// restore handles a group that does not run. promotedOn is the node on which this run has forced its promotion, if any.
func (p *plan) restore(r *round, s *State, g *group, promotedOn string) {
	left := obstacle{name: g.name(), text: g.describe(), stuck: g.Status.State != v1alpha1.GroupPending}

	switch c := p.choose(g); {
	case c.wait != "":
		left.text = g.name() + ": " + c.wait
		left.stuck = false
	case p.exceeds(s, g, c):
		left.text = g.name() + " would lose data that the command has not listed: repeat the command to see it"
		left.stuck = true
	case c.forced && s.Local && c.node != s.Node:
		left.text = fmt.Sprintf("%s: %s has the most recent replica; while the API is down, run the same command there", g.name(), c.node)
		left.stuck = !s.APIDown
	case c.forced && promotedOn != "" && promotedOn != c.node:
		left.text = fmt.Sprintf("%s: its promotion on %s has not succeeded; %s", g.name(), promotedOn, left.text)
		left.stuck = true
	case c.forced:
		r.steps = append(r.steps, promotions(g, c.node)...)
	case c.node != "" && c.node == promotedOn && left.stuck:
		// The group has failed, or was given up, while it had no fit instance.
		r.steps = append(r.steps, step{
			text: "starting " + g.name() + " on " + c.node, after: settleTime, once: true,
			do: func(ctx context.Context, cluster Cluster, _ io.Writer) error {
				return cluster.Start(ctx, g.ResourceGroup, c.node)
			},
		})
	}
	r.obstacles = append(r.obstacles, left)
}

// exceeds reports whether the group needs a consent for a resource that the operator has not seen in the list.
func (p *plan) exceeds(s *State, g *group, c choice) bool {
	waits := func(r *v1alpha1.Resource) bool { return s.Checkpoints[r.Identity()] != "" && !p.atRisk[r.Identity()] }
	unlisted := func(r replicated) bool { return !p.atRisk[r.Identity()] }
	return slices.ContainsFunc(g.resources, waits) || c.forced && slices.ContainsFunc(g.unfit(c.node), unlisted)
}

// unfit returns the promotable resources whose instance on the node needs the operator's consent.
func (g *group) unfit(node string) []replicated {
	return slices.DeleteFunc(slices.Clone(g.replicated), func(r replicated) bool { return r.set.On(node).Fit })
}

func promotions(g *group, node string) []step {
	var steps []step
	for _, r := range g.unfit(node) {
		version := r.set.On(node).RecordVersion
		steps = append(steps, step{
			text:  fmt.Sprintf("promoting %s/%s on %s, from record %s", r.Namespace, r.Name, node, version),
			after: settleTime, promotes: g.name(), node: node,
			do: func(ctx context.Context, c Cluster, _ io.Writer) error {
				return c.Promote(ctx, r.Resource, node, version)
			},
		})
	}
	return steps
}

// restoreAPI rebuilds a standalone cluster's API if no survivor has its current data. g is the API's group, or nil if that is unknown.
func (p *plan) restoreAPI(r *round, s *State, g *group) {
	if p.rebuilds && (s.Rebuilding || s.APIDown && g != nil && p.lostAPI(g)) {
		rebuild := step{
			text: "rebuilding the API on " + s.Node, after: settleTime, once: true, final: true,
			do: func(ctx context.Context, c Cluster, out io.Writer) error { return c.RebuildAPI(ctx, out) },
		}
		if len(r.obstacles) > 0 {
			rebuild.after = workloadsFirst
		}
		r.steps = append(r.steps, rebuild)
	}

	switch {
	case g != nil && (s.APIDown || !g.serves()):
		r.obstacles = append(r.obstacles, obstacle{name: "API", text: "waiting for the API; " + g.describe()})
	case s.APIDown:
		r.obstacles = append(r.obstacles, obstacle{name: "API", text: "waiting for the API"})
	}
}

// lostAPI reports whether only the gone hosts have the API's current data. An outdated replica of the API's disk does not count,
// because the hosts' copies are at least as new, and the API would refuse that data (O68).
func (p *plan) lostAPI(g *group) bool {
	if pinned := g.objects.ControlPlaneHost(); pinned != "" {
		return p.isGone(pinned)
	}
	c := p.choose(g)
	return p.mayHaveAPI(g) && c.wait == "" && (c.forced || c.node == "")
}
