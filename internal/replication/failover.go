package replication

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/policy"
)

// Verdict says whether a promotable group could fail over now. Reason and Message are those of the condition FailoverPossible.
type Verdict struct {
	Possible        bool
	Reason, Message string
}

// Failover judges a group with all its resources. It returns nil if none of them should have instances. The message changes only
// with the verdict's causes, and not with the progress of a copy. refused are the reasons for which placement would not use a node.
func (c Cluster) Failover(g *v1alpha1.ResourceGroup, resources []*v1alpha1.Resource, refused policy.Obstacles) *Verdict {
	var group []resourceSet
	for _, r := range resources {
		if r.Spec.Promotable() && Wanted(g, r) {
			group = append(group, resourceSet{r.Name, c.Instances(g, r, resources)})
		}
	}
	switch {
	case len(group) == 0:
		return nil
	case c.View == nil:
		return &Verdict{Reason: v1alpha1.GroupReasonNoQuorum, Message: "no node reports quorum"}
	}
	primary := ""
	if p := group[0].Primary(); p != nil {
		primary = p.Node
	}
	targets, obstacles := c.targets(group, primary, refused)
	fit := "fit for promotion: " + strings.Join(targets, ", ")
	switch {
	case len(targets) == 0 && primary == "":
		return withoutPrimary(group, obstacles)
	case len(targets) == 0:
		return &Verdict{Reason: v1alpha1.GroupReasonNoFitReplica,
			Message: fmt.Sprintf("no node could take over from %s: %s", primary, cmp.Or(obstacles, "it is the only possible owner"))}
	case g.Spec.Maintenance:
		return &Verdict{Reason: string(model.ReasonMaintenance), Message: "the group is in maintenance; " + fit}
	case primary != "" && slices.ContainsFunc(group, func(s resourceSet) bool { return s.On(targets[0]).ManualFailover }):
		return &Verdict{Reason: v1alpha1.GroupReasonManualFailover, Message: fmt.Sprintf(
			"replication is not synchronous, so only an operator can replace %s if it fails; fit for a move: %s", primary, strings.Join(targets, ", "))}
	}
	return &Verdict{Possible: true, Reason: v1alpha1.GroupReasonReplicaFit, Message: fit}
}

// resourceSet is a Set with the name of its resource.
type resourceSet struct {
	name string
	Set
}

// targets returns the nodes besides the primary that could take the group, and why the others could not.
func (c Cluster) targets(group []resourceSet, primary string, refused policy.Obstacles) (targets []string, obstacles string) {
	var why []string
	for _, n := range c.Nodes {
		if n.Name == primary || group[0].On(n.Name) == nil {
			continue
		}
		if obstacle := obstacleOn(group, n, refused[n.Name]); obstacle != "" {
			why = append(why, n.Name+" ("+obstacle+")")
		} else {
			targets = append(targets, n.Name)
		}
	}
	return targets, strings.Join(why, ", ")
}

func obstacleOn(group []resourceSet, n *v1alpha1.Node, refusals []model.Reason) string {
	for _, s := range group {
		switch i := s.On(n.Name); {
		case i == nil:
			return v1alpha1.InstanceReasonNotReady
		case i.Fit:
		case i.Role == v1alpha1.RoleSyncing:
			return string(i.Role)
		default:
			return cmp.Or(i.Reason, v1alpha1.InstanceReasonNotReady)
		}
	}
	if len(refusals) == 0 {
		return ""
	}
	switch refusals[0] {
	case model.ReasonNodePaused, model.ReasonNodeDrained:
		return "fit, but paused or drained"
	case model.ReasonMaintenance:
		return "fit, but in maintenance"
	case model.ReasonNodeQuarantined:
		return "fit, but quarantined"
	default:
		return "fit, but not eligible: " + string(refusals[0])
	}
}

// withoutPrimary explains a group that has no primary and no node that could take it.
func withoutPrimary(group []resourceSet, obstacles string) *Verdict {
	var texts []string
	for _, s := range group {
		choices := s.Choices()
		if slices.ContainsFunc(choices, func(c Choice) bool { return c.Kind == Move }) || len(choices) == 0 {
			continue
		}
		if slices.ContainsFunc(choices, func(c Choice) bool { return c.Kind == Promote }) || s.Record() != nil {
			texts = append(texts, fmt.Sprintf("no instance of %s is fit for promotion: %s", s.name, Sentence(choices)))
		}
	}
	if len(texts) == 0 {
		return &Verdict{Reason: v1alpha1.GroupReasonWaitingForInstances, Message: "no node can be promoted yet: " + obstacles}
	}
	return &Verdict{Reason: v1alpha1.GroupReasonPromotionBlocked, Message: strings.Join(texts, "; ")}
}
