package forks

import (
	"errors"
	"io/fs"
	"os"
	"testing"
	"testing/fstest"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

// Another version may have to restore the saved files, or to reveal the hidden ones.
func TestFrozenFileNames(t *testing.T) {
	data := t.TempDir()
	table := fstest.MapFS{"base/5/100": {}, "base/5/100_init": {}}
	if err := os.CopyFS(data, table); err != nil {
		t.Fatal(err)
	}
	links, saveErr := Save(data, t.TempDir())
	hideErr := HideInit(data)
	files, listErr := fs.Glob(os.DirFS(data), "base/5/*")
	if err := errors.Join(saveErr, hideErr, listErr); err != nil {
		t.Fatal(err)
	}
	frozen.Unchanged(t, "state/postgresql-unlogged-files.json", map[string][]string{"links": links, "data": files})
}
