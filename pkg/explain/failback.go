package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/policy"
)

// failbackHeld says why the plan leaves a group on its owner although the group prefers other nodes. The plan decides
// whether a failback is held back; this only names the cause.
func failbackHeld(s *model.Snapshot, g *model.Group, plan policy.Result, candidates []policy.Candidate) []string {
	preferred := preferredNodes(s, g)
	note := plan.Groups[g.Key]
	if len(preferred) == 0 || g.Assignment.Node == "" || g.Mode == model.ModeLoadBalanced || candidates == nil || note.Reason != "" ||
		slices.ContainsFunc(plan.Decisions, func(d policy.Decision) bool { return d.Group == g.Key && d.Assignment.Node != g.Assignment.Node }) {
		return nil
	}
	if why := groupHeld(s, g, note, preferred[0]); why != "" {
		return []string{why}
	}
	var list []string
	for _, name := range preferred {
		n := slices.IndexFunc(s.Nodes, func(n model.Node) bool { return n.Name == name })
		c := slices.IndexFunc(candidates, func(c policy.Candidate) bool { return c.Node == name })
		if n < 0 || c < 0 {
			list = append(list, "preferred owner "+name+" is not a node of the cluster")
			continue
		}
		list = append(list, nodeHeld(s, g, &s.Nodes[n], &candidates[c], plan.NextCheck))
	}
	return list
}

// groupHeld returns a cause that applies to all preferred owners, or "".
func groupHeld(s *model.Snapshot, g *model.Group, note policy.GroupNote, first string) string {
	owner := slices.IndexFunc(s.Nodes, func(n model.Node) bool { return n.Name == g.Assignment.Node })
	switch {
	case g.Failback.Policy == "" || g.Failback.Policy == model.FailbackNever:
		return "spec.failback.policy is Never; move the group to return it to " + first
	case !note.NextFailback.IsZero() && g.Failback.Policy == model.FailbackWindow:
		return "the group waits for the delay and the window in spec.failback"
	case !note.NextFailback.IsZero():
		return "the group waits for the delay in spec.failback"
	case g.Invalid != "":
		return "the group's spec is invalid: " + g.Invalid
	case g.Maintenance || s.Cluster.Maintenance || owner >= 0 && s.Nodes[owner].Maintenance:
		return "the group, its owner or the cluster is in maintenance"
	case g.State != model.GroupOnline && g.State != model.GroupPartialOnline && g.ResourceCount > 0:
		return "the group is not online on " + g.Assignment.Node
	case owner >= 0 && !s.Nodes[owner].Connected:
		return "the agent of " + g.Assignment.Node + " cannot reach the API server"
	}
	return ""
}

// nodeHeld returns why the group does not return to one preferred owner. nextCheck is the plan's.
func nodeHeld(s *model.Snapshot, g *model.Group, n *model.Node, c *policy.Candidate, nextCheck time.Time) string {
	switch until := failureExpiry(g, n.Name); {
	case g.PlacedByOperator && !n.JoinedAt.After(g.PlacedAt):
		return fmt.Sprintf("an operator placed the group on %s, which holds until %s rejoins or the group is moved", g.Assignment.Node, n.Name)
	case g.DrainedFrom == n.Name && n.FailbackOnResume == model.ResumeNone:
		return fmt.Sprintf("the group was drained from %s, whose spec.failbackOnResume is None", n.Name)
	case !c.Eligible:
		return fmt.Sprintf("%s is not eligible: %s", n.Name, c.Message)
	case g.Differences[n.Name] != "":
		return fmt.Sprintf("%s is not set up like the owner: %s", n.Name, g.Differences[n.Name])
	case !nextCheck.IsZero() && !until.Before(nextCheck): // the plan schedules a check no later than the expiry of a failure that counts
		return fmt.Sprintf("a resource of the group failed on %s, which counts until %s", n.Name, until.Format(time.RFC3339))
	}
	causes := affinityHeld(s, g, n.Name)
	if len(g.AntiAffinityClasses) > 0 {
		causes = append(causes, fmt.Sprintf("%s or its fault domain has more groups of the same anti-affinity class than %s", n.Name, g.Assignment.Node))
	}
	return cmp.Or(strings.Join(causes, ", or "), n.Name+" can take the group in a failover, but not in a planned move")
}

// failureExpiry returns when the last resource failure on the node stops counting. It is zero if there is none.
func failureExpiry(g *model.Group, node string) time.Time {
	var until time.Time
	for i := range g.Failures {
		f := &g.Failures[i]
		current := f.SpecHash == "" || f.SpecHash == g.SpecHash
		if expiry := f.Time.Add(g.FailoverPeriod); f.Kind == model.FailureResource && f.Node == node && current && expiry.After(until) {
			until = expiry
		}
	}
	return until
}
