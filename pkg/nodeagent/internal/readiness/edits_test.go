package readiness

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestUnreadEdits(t *testing.T) {
	for name, tc := range map[string]struct {
		edit, content  string
		reload, ignore bool
		reported       bool
	}{
		"an edit":                {edit: "main.conf", content: "new", reported: true},
		"a new file in conf.d":   {edit: "conf.d/b.conf", content: "new", reported: true},
		"the same content":       {edit: "main.conf", content: "old"},
		"an editor's backup":     {edit: "conf.d/a.conf~", content: "new"},
		"a file that is unused":  {edit: "other.conf", content: "new"},
		"an edit and a reload":   {edit: "main.conf", content: "new", reload: true},
		"an edit that is wanted": {edit: "main.conf", content: "new", ignore: true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			write := func(name, content string) {
				os.MkdirAll(filepath.Join(dir, "conf.d"), 0o700)
				if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			write("main.conf", "old")
			write("conf.d/a.conf", "old")

			r := application()
			if tc.ignore {
				r.Spec.FailoverChecks = &v1alpha1.FailoverChecks{Ignore: []string{dir}}
			}
			s, w := surveyOf(t, r)
			s.provided[dir] = true // a checkpoint

			edits := editChecks{path: filepath.Join(t.TempDir(), settingsFileName)}
			round := func(usedAt time.Duration) []v1alpha1.AgentProblem {
				edits.begin(s, []string{w.Identity()})
				return edits.check(w, map[string]time.Duration{dir + "/main.conf": usedAt, dir + "/conf.d": usedAt})
			}
			usedAt := time.Second
			round(usedAt)

			time.Sleep(20 * time.Millisecond) // the times of files are no finer
			write(tc.edit, tc.content)
			if tc.reload {
				usedAt++
			}
			for range confirmUnread - 1 {
				if found := round(usedAt); found != nil {
					t.Fatalf("reported too early: %v", found)
				}
			}
			if found := round(usedAt); (len(found) == 1) != tc.reported {
				t.Errorf("found %v", found)
			}
			if found := round(usedAt + 1); found != nil {
				t.Errorf("after a reload: %v", found)
			}
		})
	}
}
