package readiness

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

// editedHost has a workload that has read a directory of settings.
type editedHost struct {
	t        *testing.T
	dir      string
	survey   *survey
	workload *workload
	edits    editChecks
	usedAt   time.Duration
}

func newEditedHost(t *testing.T) *editedHost {
	t.Helper()
	h := &editedHost{t: t, dir: t.TempDir(), usedAt: time.Minute}
	h.survey, h.workload = surveyOf(t, application())
	h.edits.path = filepath.Join(t.TempDir(), settingsFileName)

	h.write("a.conf", "old")
	h.write("b.conf", "old")
	h.round()
	return h
}

func (h *editedHost) write(name, content string) {
	if err := os.WriteFile(filepath.Join(h.dir, name), []byte(content), 0o600); err != nil {
		h.t.Fatal(err)
	}
}

// round reports whether there is a finding.
func (h *editedHost) round() bool {
	h.edits.begin(h.survey, []string{h.workload.Identity()})
	defer h.edits.end()
	return len(h.edits.check(h.workload, map[string]time.Duration{h.dir: h.usedAt})) > 0
}

// settle runs enough rounds to confirm a finding.
func (h *editedHost) settle() (found bool) {
	for range confirmUnread {
		found = h.round()
	}
	return found
}

func (h *editedHost) restartAgent() { h.edits = editChecks{path: h.edits.path} }

func (h *editedHost) ignore(name string) { h.survey.ignored = []string{filepath.Join(h.dir, name)} }

// eventsBesideEdits change neither the files nor what the workload has read.
var eventsBesideEdits = map[string]func(*editedHost){
	"the agent restarts": (*editedHost).restartAgent,
	"the agent restarts with an older record": func(h *editedHost) {
		h.restartAgent()
		h.usedAt -= time.Second
	},
	"the heartbeat key rotates":  func(h *editedHost) { h.survey.key = []byte("the next key") },
	"another file gets accepted": func(h *editedHost) { h.ignore("b.conf") },
	"a round skips the workload": func(h *editedHost) {
		h.edits.begin(h.survey, []string{h.workload.Identity()})
		h.edits.end()
	},
}

func TestUnreadEditOutlastsOtherEvents(t *testing.T) {
	for name, event := range eventsBesideEdits {
		t.Run(name, func(t *testing.T) {
			h := newEditedHost(t)
			h.write("a.conf", "edited")
			if !h.settle() {
				t.Fatal("the edit is not reported")
			}

			event(h)
			if !h.round() {
				t.Error("the finding has ended without a reload")
			}

			h.usedAt += time.Minute
			if h.round() {
				t.Error("the finding outlasts a reload")
			}
		})
	}
}

func TestOtherEventsAreNoEdit(t *testing.T) {
	for name, event := range eventsBesideEdits {
		t.Run(name, func(t *testing.T) {
			h := newEditedHost(t)
			event(h)
			if h.settle() {
				t.Error("an edit is reported")
			}
		})
	}
}

func TestEditWhileTheAgentIsDown(t *testing.T) {
	h := newEditedHost(t)
	h.restartAgent()
	h.write("a.conf", "edited")
	if !h.settle() {
		t.Error("the edit is not reported")
	}
}

func TestAcceptedEdit(t *testing.T) {
	h := newEditedHost(t)
	h.write("a.conf", "edited")
	h.settle()

	h.ignore("a.conf")
	if h.settle() {
		t.Error("the accepted edit is still reported")
	}

	h.survey.ignored = nil
	if h.settle() {
		t.Error("a file that is compared again counts as edited")
	}
}

func TestDamagedSettingsFile(t *testing.T) {
	for _, content := range []string{"", "null", "{", `{"format":99}`, `{"format":1,"workloads":{"":{"/etc":{"rounds":9}}}}`} {
		h := newEditedHost(t)
		if err := os.WriteFile(h.edits.path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}

		h.restartAgent()
		if h.settle() {
			t.Errorf("with %q, an edit is reported", content)
		}

		h.write("a.conf", "edited")
		if !h.settle() {
			t.Errorf("with %q, a later edit is not reported", content)
		}
	}
}
