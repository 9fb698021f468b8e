package problem

import (
	"regexp"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
)

// This file reads the messages of releases that had no code for a problem. Their wording is fixed by those releases.

// unanswered has no alternative that can be part of the name of a Secret or of its keys.
var unanswered = regexp.MustCompile(`deadline exceeded|i/o timeout|Get "http|too many requests|etcdserver: request`)

func legacyCause(p v1alpha1.AgentProblem) string {
	switch p.Reason {
	case v1alpha1.ProblemMissingDevice:
		if strings.HasPrefix(p.Message, "the disk answers again") {
			return Recovering
		}
	case v1alpha1.ProblemNoKey, v1alpha1.ProblemSecret, v1alpha1.ProblemNameKey:
		if unanswered.MatchString(p.Message) {
			return APIUnanswered
		}
	}
	return ""
}

// IsWarning reports whether the message of an Online resource is a warning. Older agents report a warning nowhere else.
func IsWarning(message string) bool {
	return message != "" && !strings.HasPrefix(message, "restarted after a failure: ") && !IsOwnerDown(message)
}

// IsOwnerDown reports whether a resource's message was left by the manager when its previous owner failed.
func IsOwnerDown(message string) bool {
	return strings.HasSuffix(message, ", which is down") ||
		strings.HasSuffix(message, ", which is not in the quorate view any more")
}

// IsUnknownRequest reports whether an older agent has refused a request of a replica because it does not know it.
func IsUnknownRequest(err error) bool {
	return err != nil && strings.Contains(err.Error(), `unknown request "`)
}

// UpgradedVersion returns the version in the condition Upgraded of a manager that did not write status.upgradedVersion.
func UpgradedVersion(message string) string {
	sentence, _, _ := strings.Cut(message, ";")
	return strings.TrimPrefix(sentence, "all agents and the manager have version ")
}
