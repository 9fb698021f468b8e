package snapshot

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
)

// ProblemResetPending says that the agent will reset its host unless a stuck resource stops (O67).
const ProblemResetPending = "ResetPending"

// HasProblem reports whether the agent, which may be nil, reports a problem with one of the reasons.
func HasProblem(agent *v1alpha1.AgentStatus, reasons ...string) bool {
	return agent != nil && slices.ContainsFunc(agent.Problems, func(p v1alpha1.AgentProblem) bool { return slices.Contains(reasons, p.Reason) })
}

// CannotRecord reports whether the agent cannot record what it starts. Such a node keeps its groups and takes no more.
func CannotRecord(agent *v1alpha1.AgentStatus) bool {
	return problem.Affects(agent, problem.CannotRecord)
}

// IsAdvisory reports whether a Node problem with this reason leaves the node Ready.
func IsAdvisory(reason string) bool { return problem.Host.Find(reason).KeepsReady }
