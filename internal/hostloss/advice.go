package hostloss

import (
	"context"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/problem"
)

// Advice says what waits for hosts that are missing, and gives the command that ends the wait. Both results are empty if nothing
// does, or if the agent does not answer.
func (h *Host) Advice(ctx context.Context) (situation, next string) {
	standalone := h.Credentials.HasKey()
	survey, err := h.Survey(ctx, nil)
	switch {
	case err != nil || len(survey.Silent) == 0:
		return "", ""
	case !survey.Quorum:
		return survey.Situation, problem.WithoutQuorum(survey.Node, survey.Silent, standalone).Text()
	}

	s, err := h.Observe(ctx, nil)
	if err != nil {
		return "", ""
	}
	if situation = waitsForSilent(s); situation == "" {
		return "", ""
	}
	return situation, problem.WithoutQuorum(s.Node, s.Silent, standalone).Text()
}

// waitsForSilent describes what a cluster with quorum cannot start without its silent hosts, or returns "".
func waitsForSilent(s *State) string {
	var waits []string
	if host := s.Objects.ControlPlaneHost(); s.APIDown && slices.Contains(s.Silent, host) {
		waits = append(waits, host+" has the API's data")
	}

	p := &plan{gone: s.Silent}
	for _, g := range groupsOf(s.Objects) {
		if s.known() && !g.serves() && p.choose(g).forced {
			waits = append(waits, strings.Join(holders(g, s.Silent), ", ")+" may have newer data of "+g.name())
		}
		for _, r := range g.resources {
			if s.Checkpoints[r.Identity()] != "" {
				waits = append(waits, p.names()+" may have a newer checkpoint of "+r.Namespace+"/"+r.Name)
			}
		}
	}
	return strings.Join(waits, "; ")
}

// holders returns those of the nodes that have an instance in the group.
func holders(g *group, nodes []string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), func(node string) bool {
		return !slices.ContainsFunc(g.replicated, func(r replicated) bool { return r.set.On(node) != nil })
	})
}
