package standalone

import (
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/hostloss"
)

// `quorum force --gone` reads this package's record to continue an interrupted rebuild.
func TestInterruptedRebuildIsRecognised(t *testing.T) {
	for unfinished, want := range map[string]bool{rebuilding: true, "init": false, "": false} {
		dir := t.TempDir()
		if err := memberFile.Write(filepath.Join(dir, filepath.Base(memberPath)), member{Node: "a", Unfinished: unfinished}); err != nil {
			t.Fatal(err)
		}
		if got, err := hostloss.Rebuilding(dir); got != want || err != nil {
			t.Errorf("%q: %t, %v", unfinished, got, err)
		}
	}
}
