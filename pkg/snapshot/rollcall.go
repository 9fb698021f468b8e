package snapshot

import (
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
	view, err := strconv.ParseInt(number, 10, 64)
	return view, err == nil && echoed == token
}
