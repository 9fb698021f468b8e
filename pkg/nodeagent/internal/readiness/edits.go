package readiness

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/typespec"
)

// confirmUnread gives an administrator about half a minute between an edit and the reload.
const confirmUnread = 4

// loadedSetting is a file or directory as a workload has last read it.
type loadedSetting struct {
	usedAt  time.Duration
	content string
	// rounds counts the consecutive rounds in which the content has been another one.
	rounds int
}

// editChecks finds the settings that were edited after their workload had read them. The next owner would be the first to try
// such an edit, and the hosts do not differ if it follows the group or was made on all of them.
type editChecks struct {
	// before and loaded are by the workload's UID and the path. They belong to the last round and to this one.
	before, loaded map[[2]string]loadedSetting
	// files reads checkpoints too.
	files *survey
}

// begin starts a round. If the observer has missed events, any workload may have read its settings again.
func (e *editChecks) begin(s *survey, missedEvents bool) {
	e.before = e.loaded
	e.loaded = map[[2]string]loadedSetting{}
	if missedEvents {
		e.before = nil
	}

	files := newSurvey(s.key, nil, nil)
	files.provided = s.mounted
	files.ignored = s.ignored
	if e.files != nil {
		files.previous = e.files.contents
	}
	e.files = files
}

// check takes the settings that a workload has read, each with the time of its last use.
func (e *editChecks) check(w *workload, settings map[string]time.Duration) []v1alpha1.AgentProblem {
	// A replica runs with its own host's files, and needs no start to take over.
	if w.isReplicated() || !w.description.Type.RunsAsRoot {
		return nil
	}

	var list []v1alpha1.AgentProblem
	for _, path := range slices.Sorted(maps.Keys(settings)) {
		if e.files.skips(path) || !publishable(path) {
			continue
		}
		if e.compare([2]string{string(w.UID), path}, settings[path]) >= confirmUnread && len(list) < maxDataFindings {
			list = append(list, v1alpha1.AgentProblem{
				Reason: problem.ResourceWarning, Cause: problem.UnreadEdit, Object: path,
				Message: fmt.Sprintf("this was edited after %s had read it, so a failover would start with untried settings", typespec.ProblemObject(w.Resource)),
			})
		}
	}
	return list
}

// compare returns for how many rounds a setting has differed from what its workload has read.
func (e *editChecks) compare(key [2]string, usedAt time.Duration) int {
	setting, known := e.before[key]
	content, err := e.files.describeTree(key[1])
	switch {
	case err != nil && !known:
		return 0
	case err != nil: // without evidence, the last result stands
	case !known || setting.usedAt != usedAt || setting.content == content:
		setting = loadedSetting{usedAt: usedAt, content: content}
	default:
		setting.rounds++
	}

	e.loaded[key] = setting
	return setting.rounds
}
