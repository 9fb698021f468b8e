package polictest

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/policy"
)

// RandomRules returns commands that add sites, affinities, required classes and promotable resources to a world. Required
// affinities form no cycle, as validation ensures.
func RandomRules(w *World, rng *rand.Rand) []string {
	lines := []string{"cluster required-classes=" + pick(rng, "()", "(sql)")}
	for _, h := range w.hosts {
		lines = append(lines, "set "+h.Name+" domain="+pick(rng, "rack1", "rack2", "rack2", ""))
	}
	for i, g := range w.groups {
		if g.Mode == model.ModeLoadBalanced {
			continue
		}
		add := func(chance int, setting string) {
			if coin(rng, chance) {
				lines = append(lines, "set "+g.Key.Name+" "+setting)
			}
		}
		earlier := func() string {
			return fmt.Sprintf("g%d%s", rng.IntN(max(i, 1)), pick(rng, "", "", "", "", ":instance"))
		}
		if i > 0 {
			add(2, "with=("+earlier()+")")
			add(8, "with=("+earlier()+","+earlier()+")")
		}
		add(3, fmt.Sprintf("near=(g%d,g%d)", rng.IntN(7), rng.IntN(7)))
		add(3, "site="+pick(rng, "rack1", "rack2"))
		add(3, "failback=immediate")
		if coin(rng, 3) {
			for _, h := range w.hosts {
				lines = append(lines, randomInstance(g, h, rng))
			}
		}
	}
	return lines
}

// RandomRuleEvent is RandomEvent for a world with RandomRules: instances change too.
func RandomRuleEvent(w *World, rng *rand.Rand) string {
	if len(w.groups) == 0 {
		return RandomEvent(w, rng)
	}
	switch g := pickOf(rng, w.groups...); {
	case !g.Promotable || coin(rng, 3):
		return RandomEvent(w, rng)
	case coin(rng, 4):
		return "unpromoted " + g.Key.Name
	default:
		return randomInstance(g, pickOf(rng, w.hosts...), rng)
	}
}

func randomInstance(g *group, h *host, rng *rand.Rand) string {
	return fmt.Sprintf("instance %s %s score=%d manual=%s %s", g.Key.Name, h.Name, rng.IntN(3), pick(rng, "no", "no", "yes"), pick(rng,
		"fit=yes running=yes broken=no", "fit=yes running=yes broken=no", "fit=no running=yes broken=no", "fit=no running=no broken=no",
		"fit=no running=no broken=yes"))
}

// AddRandomRules adds placement rules to a RandomSnapshot, including cycles and missing groups.
func AddRandomRules(s *model.Snapshot, rng *rand.Rand) {
	s.Cluster.RequiredClasses = model.Classes(pickOf(rng, nil, []string{"sql"})...)
	for i := range s.Groups {
		g := &s.Groups[i]
		if g.Mode == model.ModeLoadBalanced {
			continue
		}
		g.PreferredFaultDomain, g.Promotable = pickOf(rng, "", "rack1"), coin(rng, 3)
		for range rng.IntN(3) {
			g.Affinity = append(g.Affinity, model.Affinity{Group: key(fmt.Sprint("g", rng.IntN(5))), Required: coin(rng, 2), Instance: coin(rng, 5)})
		}
		for n := 0; g.Promotable && n < len(s.Nodes); n++ {
			g.Instances = append(g.Instances, model.Instance{
				Node: s.Nodes[n].Name, Fit: coin(rng, 2), Manual: coin(rng, 4), Score: rng.Int64N(3), Running: !coin(rng, 3), Broken: coin(rng, 4),
			})
			g.Unpromoted = pickOf(rng, "", "", "data")
		}
	}
}

// affinities checks that a follower is sent only to its required leaders, and is never stopped for an affinity.
func affinities(s *model.Snapshot, r policy.Result) []string {
	var wrong []string
	for _, d := range r.Decisions {
		node := d.Assignment.Target
		switch {
		case d.Kind == policy.Assign && !again(d):
			node = d.Assignment.Node
			if _, returns := endsMove(s, groupOf(s, d.Group), node); returns && !hasEligible(r, d.Group) {
				continue
			}
		case d.Kind != policy.Withdraw || again(d):
			continue
		case d.Reason == model.ReasonAffinity && (node == "" || node == d.From):
			wrong = append(wrong, "affinity: "+d.Group.Name+" is stopped without another node to go to")
		}
		for _, a := range groupOf(s, d.Group).Affinity {
			if a.Required && node != "" && !leads(s, r, a, node) {
				wrong = append(wrong, fmt.Sprintf("affinity: %s is sent to %s without %s", d.Group.Name, node, a.Group.Name))
			}
		}
	}
	return wrong
}

// leads reports whether the leader of an affinity is on the node, or on its way there, once the plan is carried out.
func leads(s *model.Snapshot, r policy.Result, a model.Affinity, node string) bool {
	g := groupOf(s, a.Group)
	switch {
	case g == nil || g.Deleting || !g.DesiredOnline:
		return false
	case a.Instance:
		return g.InstanceOn(node) != nil && g.InstanceOn(node).Running
	case r.Groups[g.Key].Reason == model.ReasonWaitingForRoom:
		return true // the plan does not say on which node it holds the capacity
	}
	assignment, members := g.Assignment, g.Members
	for _, d := range r.Decisions {
		// A leader may be displaced after its follower has had its turn. The follower then moves in the next plan.
		if d.Group == g.Key && (d.Reason != model.ReasonPreempted || d.From != node) {
			assignment = d.Assignment
			if d.Kind == policy.Balance {
				members = d.Members
			}
		}
	}
	return assignment.Node == node || assignment.Target == node ||
		slices.ContainsFunc(members, func(m model.GroupMember) bool { return m.Node == node && !m.Withdrawn })
}

// Separated returns the running followers that are away from a required leader although the plan has nothing to say about them.
func Separated(s *model.Snapshot, r policy.Result) []string {
	var wrong []string
	for i := range s.Groups {
		g := &s.Groups[i]
		for _, a := range g.Affinity {
			if node := g.Assignment.Node; a.Required && !a.Instance && node != "" && !leads(s, r, a, node) && r.Groups[g.Key].Reason == "" {
				wrong = append(wrong, fmt.Sprintf("affinity: %s stays on %s without %s, and without a reason", g.Key.Name, node, a.Group.Name))
			}
		}
	}
	return wrong
}

func hasEligible(r policy.Result, key model.GroupKey) bool {
	return slices.ContainsFunc(r.Groups[key].Candidates.All(), func(c policy.Candidate) bool { return c.Eligible })
}
