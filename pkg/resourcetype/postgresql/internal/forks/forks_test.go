package forks

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestOnlyUnloggedFilesAreTouched(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	data, store := t.TempDir(), t.TempDir()
	dir := filepath.Join(data, "base/5")
	must(os.MkdirAll(dir, 0o700))
	for _, name := range []string{"12", "12.1", "12_fsm", "12_init", "123", "t3_12", "pg_internal.init"} {
		must(os.WriteFile(filepath.Join(dir, name), []byte(name), 0o600))
	}
	links, err := Save(data, store)
	if slices.Sort(links); err != nil || !slices.Equal(links, []string{"5-12", "5-12.1", "5-12_fsm"}) {
		t.Fatalf("saved %v: %v", links, err)
	}
	must(errors.Join(os.Remove(dir+"/12.1"), Restore(data, store, links), HideInit(data)))
	if Restore(data, store, links) == nil {
		t.Error("a relation without an init fork was replaced")
	}
	must(RevealInit(data))
	for _, name := range []string{"12", "12.1", "12_init", "123"} {
		if got, err := os.ReadFile(filepath.Join(dir, name)); string(got) != name {
			t.Errorf("%s has %q: %v", name, got, err)
		}
	}
	must(os.Symlink(store, filepath.Join(data, "base/6")))
	if _, err := Databases(data); err == nil {
		t.Error("a link out of the data directory was followed")
	}
}
