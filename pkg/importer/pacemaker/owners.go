package pacemaker

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
)

// possibleOwners sets the group's node selector, and returns the possible owners of its resources: nil if the selector says it all.
func (im *importer) possibleOwners(u *unit, g *v1alpha1.ResourceGroup) []string {
	allowed := u.allowed(im.c.nodes)
	var selector []v1alpha1.LabelRequirement
	for _, r := range u.resources {
		for _, requirement := range r.placement.selector {
			same := func(other v1alpha1.LabelRequirement) bool {
				return other.Key == requirement.Key && other.Operator == requirement.Operator && slices.Equal(other.Values, requirement.Values)
			}
			if len(selector) < maxRequirements && !slices.ContainsFunc(selector, same) {
				selector = append(selector, requirement)
			}
		}
	}
	if len(selector) > 0 {
		g.Spec.NodeSelector = &v1alpha1.NodeSelector{MatchExpressions: selector}
	}
	if !slices.ContainsFunc(im.c.nodes, func(n *node) bool { return !u.eligible[n.index] && selects(selector, n) }) {
		return nil
	}
	if len(allowed) > maxOwners {
		im.report.add(Changed, u.main.at, "use a nodeSelector", "group %s may run on %d nodes: possibleOwners has only the first %d", u.name, len(allowed), maxOwners)
	}
	return im.ownerNames(allowed)
}

func (im *importer) ownerNames(nodes []*node) []string {
	var names []string
	for _, n := range nodes[:min(len(nodes), maxOwners)] {
		names = append(names, im.nodeName(n))
	}
	return names
}

// prefer sets the preferred owners and the failback policy from the location scores and the stickiness.
func (im *importer) prefer(u *unit, all []*primitive, g *v1alpha1.ResourceGroup) {
	scores, stickiness := make([]int, len(im.c.nodes)), 0
	var constraints []string
	for _, r := range u.resources {
		constraints = append(constraints, r.placement.scores...)
		for i, s := range r.placement.nodes {
			scores[i] = addScores(scores[i], addScores(s.score, s.promotion))
		}
	}
	if len(constraints) > 0 {
		im.report.add(Note, u.main.at, "", "the location scores (%s) decide the owners of group %s", strings.Join(constraints, ", "), u.name)
	}
	for _, p := range all {
		if score, ok := parseScore(p.meta.value("resource-stickiness")); ok {
			stickiness = addScores(stickiness, score)
			im.tell(Note, p.meta.find("resource-stickiness"), "", "stickiness decides only the failback policy: Quorate otherwise leaves a healthy group where it is")
		}
	}
	nodes := u.allowed(im.c.nodes)
	slices.SortStableFunc(nodes, func(a, b *node) int { return cmp.Compare(scores[b.index], scores[a.index]) })
	ranked := make([]int, len(nodes))
	for i, n := range nodes {
		ranked[i] = scores[n.index]
	}
	switch {
	case u.balanced || len(nodes) == 0:
	case ranked[0] != ranked[len(ranked)-1]:
		count := len(slices.DeleteFunc(slices.Clone(ranked), func(score int) bool { return score <= min(0, ranked[len(ranked)-1]) }))
		g.Spec.PreferredOwners, g.Spec.Failback = im.ownerNames(nodes[:count]), im.failback(u, ranked, stickiness)
		if len(slices.Compact(ranked[:count])) < count {
			im.report.add(Changed, u.main.at, "reorder preferredOwners if needed",
				"several nodes have the same score for %s: they are listed by name, whereas Pacemaker picks the one with fewer resources", u.main.id)
		}
	case stickiness == 0:
		im.report.add(Note, nil, "set preferredOwners and failback to make a group fail back",
			"Pacemaker rebalances groups that have no location scores or stickiness: Quorate leaves a healthy group where it is")
	}
}

// failback follows from the scores, best first, and the stickiness: Pacemaker moves a resource back to a node as soon as its score
// there is higher than its current score plus its stickiness.
func (im *importer) failback(u *unit, ranked []int, stickiness int) v1alpha1.Failback {
	returns, stays := false, false
	for _, score := range ranked {
		if ranked[0] > addScores(score, stickiness) {
			returns = true
		} else if score != ranked[0] {
			stays = true
		}
	}
	switch {
	case !returns:
		return v1alpha1.Failback{}
	case u.promotable:
		im.report.add(Changed, u.main.at, "", "group %s does not fail back: in Pacemaker, its agent's promotion scores take part in that decision", u.name)
		return v1alpha1.Failback{}
	case stays:
		im.report.add(Changed, u.main.at, "choose spec.failback.policy: Immediate or Never",
			"%s fails back from some nodes only (stickiness %s): failback became Immediate, from all nodes", u.main.id, scoreText(stickiness))
	}
	return v1alpha1.Failback{Policy: v1alpha1.FailbackImmediate}
}
