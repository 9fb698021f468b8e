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

func TestFrozenNamesInATablespace(t *testing.T) {
	const dir = "pg_tblspc/7/PG_15_1/5/"
	data := t.TempDir()
	table := fstest.MapFS{
		"PG_VERSION": {Data: []byte("15\n")}, "base/5/1": {}, dir + "100": {}, dir + "100_init": {},
		"pg_tblspc/7/PG_16_1/5/200": {}, "pg_tblspc/7/PG_16_1/5/200_init": {},
	}
	copyErr := os.CopyFS(data, table)
	links, saveErr := Save(data, t.TempDir())
	files, listErr := fs.Glob(os.DirFS(data), "pg_tblspc/7/*/5/*")
	if err := errors.Join(copyErr, saveErr, listErr); err != nil {
		t.Fatal(err)
	}
	frozen.Unchanged(t, "state/postgresql-unlogged-tablespace.json", map[string][]string{"links": links, "data": files})
}
