package pacemaker

import (
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
)

// placement is what the location constraints say about one resource.
type placement struct {
	// nodes are by node index.
	nodes []nodeScore
	// optIn limits the resource to the nodes that a constraint names, and exclusive to those with exclusive discovery.
	optIn, exclusive bool
	selector         []v1alpha1.LabelRequirement
	// scores describes the constraints without rules, for the report.
	scores []string
}

// nodeScore is the sum of a resource's location constraints for one node.
type nodeScore struct {
	// promotion is the score for the promoted role.
	score, promotion int
	// deselected means that the selector excludes the node.
	named, exclusive, deselected bool
}

// lists reports whether the scores allow the node. A score below zero never does, as in Pacemaker.
func (p *placement) lists(n *node) bool {
	s := p.nodes[n.index]
	return s.score >= 0 && s.promotion > -infinity && (s.named || !p.optIn) && (s.exclusive || !p.exclusive)
}

func (p *placement) allows(n *node) bool { return p.lists(n) && !p.nodes[n.index].deselected }

// target is a resource that a location constraint applies to.
type target struct {
	end
	// submatches are those of the constraint's rsc-pattern.
	submatches []string
}

// location is a location constraint.
type location struct {
	at        *element
	targets   []target
	exclusive bool
}

// locate adds up the location constraints of every resource.
func (im *importer) locate() []location {
	optIn := !im.c.properties.takeBool("symmetric-cluster", true)
	if optIn {
		im.tell(Note, im.c.properties.find("symmetric-cluster"), "", "groups run only where a constraint allows it: it became possibleOwners")
	}
	for _, r := range im.c.resources {
		r.placement = placement{nodes: make([]nodeScore, len(im.c.nodes)), optIn: optIn}
	}
	for _, n := range im.c.nodes {
		im.baseScore(n)
	}
	var all []location
	for _, e := range im.c.constraintsOf("rsc_location") {
		l := location{at: e, targets: im.locationTargets(e), exclusive: e.takeOneOf("resource-discovery", "exclusive", "always") == "exclusive"}
		rules := e.all("rule")
		for _, rule := range rules {
			im.locationRule(&l, rule)
		}
		if len(rules) == 0 {
			im.locationScore(&l)
		}
		all = append(all, l)
	}
	return all
}

// baseScore adds a node's own score to that of every resource.
func (im *importer) baseScore(n *node) {
	score, ok := parseScore(n.at.get("score"))
	if !ok || n.at.name != "node" {
		return
	}
	im.report.add(Note, n.at, "", "score=%s counts as a location score of every resource", n.at.take("score"))
	for _, r := range im.c.resources {
		r.placement.nodes[n.index].score = score
	}
}

// settleLocations reports the location constraints of resources that were not imported.
func (im *importer) settleLocations(all []location) {
	for _, l := range all {
		if len(l.targets) > 0 && !slices.ContainsFunc(l.targets, func(t target) bool { return t.unit().main != nil }) {
			im.omit(Note, l.at, "", "the constraint has no effect: %s does not become a Resource", l.targets[0].id)
		} else if id := l.at.id(); strings.HasPrefix(id, "cli-prefer-") || strings.HasPrefix(id, "cli-ban-") {
			im.report.add(Todo, l.at, "unless it is meant to stay, remove it (crm_resource --clear --resource "+plain(l.at.get("rsc"))+"), export the CIB and import again",
				"%s was left by a manual move or ban, and is treated as a permanent constraint: it affects preferredOwners, possibleOwners and failback", id)
		}
	}
}

// restricted are the targets that a lost constraint would have to keep Offline.
func (l *location) restricted() []end {
	var ends []end
	for _, t := range l.targets {
		if !t.isFencer() && t.primitives()[0].fate != connection {
			ends = append(ends, t.end)
		}
	}
	return ends
}

// skip reports a location constraint that cannot be imported.
func (im *importer) skip(l *location, mandatory bool, do, why string, args ...any) {
	if restricted := l.restricted(); mandatory && len(restricted) > 0 {
		im.lose(l.at, restricted, do, why, args...)
	} else {
		im.omit(NotImported, l.at, do, why, args...)
	}
}

func (im *importer) locationScore(l *location) {
	e := l.at
	score, ok := parseScore(e.take("score"))
	n := im.c.node(e.take("node"))
	switch {
	case !ok:
		im.omit(NotImported, e, "fix its score", "the score %q is invalid", e.get("score"))
	case n == nil:
		im.omit(Note, e, "", "the constraint refers to node %q, which is not in the CIB, and has no effect", e.get("node"))
	default:
		for _, t := range l.targets {
			im.score(l, t.end, n, score)
			p := &t.resource.placement
			p.scores = append(p.scores, strings.TrimSpace(t.role+" "+t.id)+" on "+n.name+" "+scoreText(score))
		}
	}
}

// score adds a constraint's score for one node.
func (im *importer) score(l *location, t end, n *node, score int) {
	switch p := &t.resource.placement; {
	case n.kind == guestNode && (score > 0 || score == 0 && p.optIn):
		im.skip(l, true, "run an agent in the guest and add it as a Node, or let the resource run on a host",
			"the constraint places %s on the guest node %s, which is not imported", t.id, n.name)
	case n.kind == guestNode:
		im.report.add(Note, l.at, "", "the guest node %s is not imported, so nothing runs on it", n.name)
	case t.role != rolePromoted:
		s := &p.nodes[n.index]
		s.score, s.named, s.exclusive = addScores(s.score, score), true, s.exclusive || l.exclusive
		p.exclusive = p.exclusive || l.exclusive
	case t.resource.shape != promotable:
		im.omit(Note, l.at, "", "%s is never promoted, so the constraint has no effect on it", t.id)
	default:
		s := &p.nodes[n.index]
		if s.promotion = addScores(s.promotion, score); score == -infinity {
			im.alter(l.at, "", "%s must not be promoted on %s: it has no instance there, because Quorate may promote any instance", t.id, n.name)
		}
	}
}

// locationTargets are the resources that a location constraint names directly, by a tag, template or pattern, or in sets.
func (im *importer) locationTargets(e *element) []target {
	var ends []end
	role := e.takeRole("role")
	if rsc := e.take("rsc"); rsc != "" {
		ends = im.expand(e, rsc, role)
	} else if pattern := e.take("rsc-pattern"); pattern != "" {
		return im.matching(e, pattern, role)
	}
	for _, set := range e.all("resource_set") {
		ends = append(ends, im.members(e, set, set.takeRole("role"))...)
	}
	if len(ends) == 0 && !im.quoted[e] {
		im.omit(Note, e, "", "the constraint applies to no resource")
	}
	targets := make([]target, len(ends))
	for i := range ends {
		targets[i].end = ends[i]
	}
	return targets
}

func (im *importer) matching(e *element, pattern, role string) []target {
	expression, negated := strings.CutPrefix(pattern, "!")
	re, err := regexp.Compile(expression)
	if err != nil {
		im.lose(e, nil, "list the resources individually", "the pattern %q is not supported: %v", pattern, err)
		return nil
	}
	var targets []target
	for _, r := range im.c.resources {
		if submatches := re.FindStringSubmatch(r.at.id()); (submatches != nil) != negated {
			targets = append(targets, target{end{id: r.id, resource: r, role: role}, submatches})
		}
	}
	im.omit(Note, e, "", "the pattern %q was matched once (%d resources): it does not apply to groups that you add later", pattern, len(targets))
	return targets
}

// restricts reports whether a score decides where the target may run, and not only where it should.
func (l *location) restricts(t target, score int) bool {
	return score == -infinity || score < 0 && t.role != rolePromoted || t.resource.placement.optIn || l.exclusive
}

// ruleScore returns a rule's score, which may come from an attribute of the node.
func (c *config) ruleScore(rule *element, t target, n *node) int {
	score, ok := parseScore(rule.get("score"))
	if !ok {
		value, _ := c.nodeAttribute(n, t.substitute(rule.get("score-attribute")))
		score, _ = parseScore(value)
	}
	return score
}

// locationRule adds the rule's score to every node that it is true of.
func (im *importer) locationRule(l *location, ref *element) {
	rule := im.c.resolve(ref)
	if rule == nil {
		im.skip(l, true, "fix the reference", "the rule %q does not exist", ref.id())
		return
	}
	ref.take("id-ref")
	text := quote(rule)
	if _, ok := parseScore(rule.get("score")); !ok && rule.get("score-attribute") == "" {
		im.omit(NotImported, l.at, "fix its score", "the score %q is invalid", rule.get("score"))
		return
	}
	if ping := im.pingOf(rule); ping != nil && !l.exclusive && len(l.targets) > 0 {
		im.connectivity = append(im.connectivity, connectivityRule{l, rule, ping})
		return
	}
	im.evaluateRule(l, ref, rule, text)
}

// evaluateRule scores the nodes that match the rule, which ref is or refers to, and which text quotes.
func (im *importer) evaluateRule(l *location, ref, rule *element, text string) {
	score, ok := parseScore(rule.get("score"))
	outcome := "was evaluated once, for the nodes and attributes in the CIB"
	for _, t := range l.targets {
		if role := rule.get("role"); role != "" {
			t.role = roleOf(role)
		}
		matched, unknown := im.c.evaluate(rule, t)
		if unknown != nil {
			im.skip(l, !ok || l.restricts(t, score), unknown.do, "the rule %s cannot be evaluated: %s", rule.id(), unknown.why)
			if rule != ref {
				im.cite(rule)
			}
			return
		}
		if score == -infinity && t.role != rolePromoted && !l.exclusive && im.selectNodes(rule, t.resource, matched) {
			outcome = "became a nodeSelector"
			continue
		}
		for _, n := range matched {
			im.score(l, t.end, n, im.c.ruleScore(rule, t, n))
		}
	}
	im.report.add(Note, l.at, "", "%s %s", text, outcome)
}
