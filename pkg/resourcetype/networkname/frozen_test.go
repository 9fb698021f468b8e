package networkname

import (
	"path/filepath"
	"testing"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenRecord(t *testing.T) {
	frozen.JSON[record](t, "run/data-networkname.json")
	dir := t.TempDir()
	path := filepath.Join(dir, removalDir, "uid-7.json")
	frozen.File(t, "run/name-removal.json", path,
		func(r *record) error { New().removeLater(r, dir, logr.Discard()); return nil },
		func() (*record, error) { return readRemoval(path) },
		func(r *record) { r.Mark.UID, r.Mark.Start = "uid", 7 })
}
