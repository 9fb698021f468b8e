package state

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/internal/problem"
)

// Reasons of problems that several components report, or that the API has no constant for.
const (
	ProblemLeftover   = v1alpha1.ProblemCannotBeStopped
	ProblemStateFiles = v1alpha1.ProblemStateNotWritable
	ProblemNoCluster  = "ClusterNotFound"
	ProblemNodeID     = "NodeIDChanged"
	ProblemKubeconfig = "NoWitnessKubeconfig"
	ProblemSettings   = "SettingsNotUsable"
)

// Limits of the API on status.agent.problems.
const (
	maxProblems      = 64
	MaxProblemText   = 1024
	MaxProblemObject = 256
)

// RecentDropWindow is how long a dropped heartbeat counts as a current problem.
const RecentDropWindow = 15 * time.Second

// Problems collects the entries of status.agent.problems. Each source replaces only its own entries. It is safe for
// concurrent use.
type Problems struct {
	changed func()

	mu     sync.Mutex
	byPart map[string][]v1alpha1.AgentProblem
}

// NewProblems returns an empty set that calls changed after every change.
func NewProblems(changed func()) *Problems {
	return &Problems{changed: changed, byPart: map[string][]v1alpha1.AgentProblem{}}
}

// Set replaces the problems of one source.
func (p *Problems) Set(part string, list []v1alpha1.AgentProblem) {
	p.mu.Lock()
	same := slices.Equal(p.byPart[part], list)
	p.byPart[part] = list
	p.mu.Unlock()
	if !same {
		p.changed()
	}
}

// SetOne is Set for a source with at most one problem, whose reason is the source's name. An empty message clears it.
func (p *Problems) SetOne(part, object, message string) {
	if message == "" {
		p.Set(part, nil)
		return
	}
	p.Set(part, []v1alpha1.AgentProblem{{Reason: part, Object: object, Message: message}})
}

// List returns one problem for each reason and object, sorted and within the API's size limits.
func (p *Problems) List() []v1alpha1.AgentProblem {
	p.mu.Lock()
	defer p.mu.Unlock()
	byKey := map[string]v1alpha1.AgentProblem{}
	for _, part := range slices.Sorted(maps.Keys(p.byPart)) {
		for _, problem := range p.byPart[part] {
			problem.Message = Truncate(problem.Message, MaxProblemText)
			problem.Object = Truncate(problem.Object, MaxProblemObject)
			byKey[problem.Reason+"\x00"+problem.Object] = problem
		}
	}
	list := slices.SortedFunc(maps.Values(byKey), func(a, b v1alpha1.AgentProblem) int {
		return cmp.Or(cmp.Compare(a.Reason, b.Reason), cmp.Compare(a.Object, b.Object))
	})
	return withinLimit(list)
}

// withinLimit shortens a list that is sorted by reason. It keeps one problem of each reason, then those that affect
// placement, so that many warnings of one kind hide nothing else.
func withinLimit(list []v1alpha1.AgentProblem) []v1alpha1.AgentProblem {
	if len(list) <= maxProblems {
		return list
	}
	var first, placing, rest []v1alpha1.AgentProblem
	for i, p := range list {
		switch {
		case i == 0 || list[i-1].Reason != p.Reason:
			first = append(first, p)
		case !problem.Of(p).KeepsReady || problem.Of(p).Placement == problem.Avoided:
			placing = append(placing, p)
		default:
			rest = append(rest, p)
		}
	}
	return slices.Concat(first, placing, rest)[:maxProblems]
}

// Truncate makes a text one printable line of at most limit bytes, without splitting a character.
func Truncate(text string, limit int) string {
	text = printable.Line(text) // it may quote a workload's output
	if len(text) <= limit {
		return text
	}
	runes := []rune(text[:limit-3])
	if len(runes) > 0 && runes[len(runes)-1] == '\uFFFD' {
		runes = runes[:len(runes)-1]
	}
	return string(runes) + "…"
}
