package snapshot

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
)

// AnswerRollCall returns the value of status.agent.rollCall with which an agent that has quorum in a view answers a token (O24).
func AnswerRollCall(token string, view uint64) string {
	return token + "/" + strconv.FormatUint(view, 10)
}

// RollCallAnswer reports whether an agent's status answers the token, and in which view. The status may be nil.
func RollCallAnswer(agent *v1alpha1.AgentStatus, token string) (view int64, answered bool) {
	if agent == nil {
		return 0, false
	}
	echoed, number, _ := strings.Cut(agent.RollCall, "/")
	number, _, _ = strings.Cut(number, holderMark)
	view, err := strconv.ParseInt(number, 10, 64)
	return view, err == nil && echoed == token
}

// holderMark precedes a resource version in an answer, from functional level 4 on.
const holderMark = "+"

// WithHolderVersion extends the answer of a node that holds resources of other groups (O47). It adds the newest
// resource version among them.
func WithHolderVersion(answer string, held []*v1alpha1.Resource) string {
	var newest uint64
	for _, r := range held {
		newest = max(newest, parseResourceVersion(r.ResourceVersion))
	}
	if newest == 0 {
		return answer
	}
	return answer + holderMark + strconv.FormatUint(newest, 10)
}

// ShowsHolder reports whether the Resources are as new as an agent's answer requires. They all come from one watch,
// which delivers changes in order, so any Resource with that version or a later one proves it.
func (o *Objects) ShowsHolder(agent *v1alpha1.AgentStatus) bool {
	_, required, found := strings.Cut(agent.RollCall, holderMark)
	return !found || slices.ContainsFunc(o.Resources, func(r *v1alpha1.Resource) bool {
		return parseResourceVersion(r.ResourceVersion) >= parseResourceVersion(required)
	})
}

// parseResourceVersion returns 0 for a version that is no number.
func parseResourceVersion(text string) uint64 {
	number, _ := strconv.ParseUint(text, 10, 64)
	return number
}
