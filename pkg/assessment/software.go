package assessment

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/snapshot"
)

// software looks at what hosts lack for resources that they may get.
func software(s *scene) []Finding {
	var found []Finding
	var open []string
	for _, n := range s.reported() {
		if h := n.Status.Agent.Host; h == nil || !h.Surveyed {
			open = append(open, nodeRef(n))
		}
		for _, p := range n.Status.Agent.Problems {
			d := problem.Of(p)
			if d.Check != problem.SoftwareCheck || p.Reason == typespec.ProblemUnsupported && strings.HasPrefix(p.Object, "/") {
				continue // a disk without reservations is told of by Reservations
			}
			needed, here := s.neededBy(n, &p)
			if d.KeepsReady {
				found = append(found, warning(needed, "%s (%s)", p.Message, p.Reason))
			} else if here {
				found = append(found, fail(append([]string{nodeRef(n)}, needed...), "%s (%s): %s", p.Message, p.Reason, s.softwareAdvice(p.Reason, n.Name, needed)))
			}
		}
	}
	if len(open) > 0 {
		found = append(found, unknown(open, "these agents have not checked their hosts against the resources' requirements yet, or their version is too old"))
	}
	return found
}

func (s *scene) softwareAdvice(reason, node string, resources []string) string {
	orExclude := s.ifEditable(", or remove it from possibleOwners", resources...)
	switch reason {
	case typespec.ProblemInvalidSpec:
		return "correct the resource's spec, or remove " + node + " from possibleOwners"
	case typespec.ProblemPortInUse:
		return "free the port on " + node + orExclude
	}
	return "install what is missing on " + node + orExclude
}

// neededBy names the resources that a problem of a host may keep from running, and says whether any of them may come there. Agents look at
// what all groups need, wherever those may run. A problem that fits no resource counts: better a word too many.
func (s *scene) neededBy(n *v1alpha1.Node, p *v1alpha1.AgentProblem) (names []string, here bool) {
	elsewhere := false
	for _, r := range s.Resources {
		if p.Object != "" && !typespec.Concerns(p, r) {
			continue
		}
		if slices.Contains(s.owners[snapshot.GroupKeyOf(r)], n) {
			names = append(names, resourceRef(r))
		} else {
			elsewhere = true
		}
	}
	return names, len(names) > 0 || !elsewhere
}
