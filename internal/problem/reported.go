package problem

import (
	"cmp"
	"errors"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
)

// Of returns the definition of a problem that an agent reports.
func Of(p v1alpha1.AgentProblem) *Definition {
	return Host.Variant(p.Reason, cmp.Or(p.Cause, legacyCause(p)))
}

// Affects reports whether the agent, which may be nil, has a problem with one of these effects on placement.
func Affects(agent *v1alpha1.AgentStatus, effects ...Placement) bool {
	return agent != nil && slices.ContainsFunc(agent.Problems, func(p v1alpha1.AgentProblem) bool {
		return slices.Contains(effects, Host.Find(p.Reason).Placement)
	})
}

// PreventsRunning reports whether a host with this problem cannot run the affected resource.
func PreventsRunning(code string) bool { return Host.Find(code).Placement == CannotRun }

type codedError struct {
	error
	code string
}

func (e codedError) Unwrap() error { return e.error }

// WithCode marks an error with a code of the Host table. It returns nil for nil.
func WithCode(code string, err error) error {
	if err == nil {
		return nil
	}
	return codedError{err, code}
}

// Warnings converts an error into one problem for each code, taking joined errors apart. An error without a code
// becomes a ResourceWarning, so that none is lost.
func Warnings(object string, err error) []v1alpha1.AgentProblem {
	var list []v1alpha1.AgentProblem
	for _, part := range split(err) {
		coded, _ := errors.AsType[codedError](part)
		code := cmp.Or(coded.code, ResourceWarning)
		if at := slices.IndexFunc(list, func(p v1alpha1.AgentProblem) bool { return p.Reason == code }); at >= 0 {
			list[at].Message += "; " + part.Error()
			continue
		}
		list = append(list, v1alpha1.AgentProblem{Reason: code, Object: object, Message: part.Error()})
	}
	return list
}

// split undoes errors.Join. It keeps an error whole if that adds text to its parts.
func split(err error) []error {
	if err == nil {
		return nil
	}
	var joined interface{ Unwrap() []error }
	if !errors.As(err, &joined) || errors.Join(joined.Unwrap()...).Error() != err.Error() {
		return []error{err}
	}
	if coded, ok := errors.AsType[codedError](err); ok && coded.Error() == err.Error() {
		return []error{err} // the code applies to all parts
	}
	var parts []error
	for _, part := range joined.Unwrap() {
		parts = append(parts, split(part)...)
	}
	return parts
}
