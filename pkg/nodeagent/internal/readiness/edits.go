package readiness

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/typespec"
)

const (
	// confirmUnread gives an administrator about half a minute between an edit and the reload.
	confirmUnread = 4
	// settingsFileName is the name of the loaded settings in the run directory.
	settingsFileName = "settings.json"
)

// loadedSetting is a file or directory as a workload has last read it.
type loadedSetting struct {
	// UsedAt is the round of that use, as the time since the boot.
	UsedAt time.Duration `json:"usedAt"`
	Files  prints        `json:"files"`
	// Ignored are the patterns that were left out of Files.
	Ignored []string `json:"ignored,omitempty"`
	// Rounds counts the consecutive rounds in which the content has been another one, up to confirmUnread.
	Rounds int `json:"rounds,omitempty"`
}

// loadedSettings are listed by the workload's UID, and then by the path.
type loadedSettings struct {
	Workloads map[string]map[string]loadedSetting `json:"workloads,omitempty"`
}

var settingsFile = durable.JSON[loadedSettings]{Format: 1, Volatile: true}

// editChecks finds the settings that were edited after their workload had read them. The next owner would be the first to try
// such an edit, and the hosts do not differ if it follows the group or was made on all of them.
type editChecks struct {
	// path is the file that keeps the settings across a restart of the agent.
	path string
	// before and loaded belong to the last round and to this one.
	before, loaded loadedSettings
	// files reads checkpoints too.
	files *survey
}

// begin starts a round. A followed workload that the round does not check keeps its settings.
func (e *editChecks) begin(s *survey, followed []string) {
	// Without a key, the digests outlast a rotation of the heartbeat key. They never leave the host.
	files := newSurvey(nil, nil, nil)
	files.provided = s.mounted
	files.ignored = s.ignored
	if e.files == nil {
		e.loaded, _ = settingsFile.Read(e.path) // without the file, the present contents count as read
	} else {
		files.previous = e.files.contents
	}
	e.files = files

	e.before = e.loaded
	e.loaded = loadedSettings{}
	for _, uid := range followed {
		e.keep(uid, e.before.Workloads[uid])
	}
}

func (e *editChecks) keep(uid string, settings map[string]loadedSetting) {
	if len(settings) == 0 {
		delete(e.loaded.Workloads, uid)
		return
	}

	if e.loaded.Workloads == nil {
		e.loaded.Workloads = map[string]map[string]loadedSetting{}
	}
	e.loaded.Workloads[uid] = settings
}

// end saves the round's changes for the next agent.
func (e *editChecks) end() {
	if !reflect.DeepEqual(e.before, e.loaded) {
		e.save()
	}
}

// save writes the settings. Before the first round, it leaves those of the previous agent alone.
func (e *editChecks) save() {
	if e.files != nil {
		_ = settingsFile.Write(e.path, e.loaded) // this agent does not need the file
	}
}

// check takes the settings that a workload has read, each with the time of its last use.
func (e *editChecks) check(w *workload, settings map[string]time.Duration) []v1alpha1.AgentProblem {
	// A replica runs with its own host's files, and needs no start to take over.
	if w.isReplicated() || !w.description.Type.RunsAsRoot {
		return nil
	}

	var list []v1alpha1.AgentProblem
	loaded := map[string]loadedSetting{}
	for _, path := range slices.Sorted(maps.Keys(settings)) {
		if e.files.skips(path) || !publishable(path) {
			continue
		}

		setting := e.compare(e.before.Workloads[w.Identity()][path], path, settings[path])
		if setting.Files != nil {
			loaded[path] = setting
		}
		if setting.Rounds >= confirmUnread && len(list) < maxDataFindings {
			list = append(list, v1alpha1.AgentProblem{
				Reason: problem.ResourceWarning, Cause: problem.UnreadEdit, Object: path,
				Message: fmt.Sprintf("this was edited after %s had read it, and no reload was seen, so a failover may start with untried settings",
					typespec.ProblemObject(w.Resource)),
			})
		}
	}

	e.keep(w.Identity(), loaded)
	return list
}

// compare brings a setting up to date. Its Files are nil until a round has been able to read it.
func (e *editChecks) compare(setting loadedSetting, path string, usedAt time.Duration) loadedSetting {
	files, err := e.contentOf(path)
	if err != nil {
		return setting // without evidence, the last result stands
	}

	// Only an observed use counts, because lost events are no evidence of a reload. After a restart of the agent, the
	// observer may report an earlier use than this setting has.
	wasRead := setting.Files == nil || usedAt > setting.UsedAt
	if wasRead || !e.isEdited(setting, files) {
		return loadedSetting{UsedAt: max(usedAt, setting.UsedAt), Files: files, Ignored: e.files.ignored}
	}

	setting.Rounds = min(setting.Rounds+1, confirmUnread)
	return setting
}

// contentOf returns the digest of a file, or those of all files in a directory.
func (e *editChecks) contentOf(path string) (prints, error) {
	if files, err := e.files.listTree(path); files != nil || err != nil {
		return files, err
	}
	hash, err := e.files.hash(path)
	return prints{path: hash}, err
}

// isEdited compares the files that both rounds have looked at. A change of failoverChecks.ignore is no edit.
func (e *editChecks) isEdited(setting loadedSetting, files prints) bool {
	for _, names := range []prints{setting.Files, files} {
		for name := range names {
			if setting.Files[name] != files[name] && !e.files.skips(name) && !ignoredBy(setting.Ignored, name) {
				return true
			}
		}
	}
	return false
}
