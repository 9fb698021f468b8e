package standalone

import (
	"testing"

	"github.com/quorate/quorate/internal/hostloss"
	"github.com/quorate/quorate/internal/hostrecord"
)

// `quorum force --gone` reads this package's record to continue an interrupted rebuild.
func TestInterruptedRebuildIsRecognised(t *testing.T) {
	for unfinished, want := range map[string]bool{rebuilding: true, "init": false, "": false} {
		dir := t.TempDir()
		if err := hostrecord.File.Write(hostrecord.Path(dir), hostrecord.Member{Node: "a", Unfinished: unfinished}); err != nil {
			t.Fatal(err)
		}
		if got, err := hostloss.Rebuilding(dir); got != want || err != nil {
			t.Errorf("%q: %t, %v", unfinished, got, err)
		}
	}
}
