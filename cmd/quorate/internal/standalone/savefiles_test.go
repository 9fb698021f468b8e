package standalone

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/cmd/quorate/internal/standalone/datadir"
	"github.com/quorate/quorate/internal/position"
)

func TestSavesAreSetAside(t *testing.T) {
	f := saveFiles{root: datadir.Root(t.TempDir()), latest: filepath.Join(t.TempDir(), "latest.json")}
	save := func(content string, revision int64, both bool) {
		t.Helper()
		next := saved{Keys: map[string][]byte{"key": []byte(content)}, Position: position.Position{History: 1, Revision: revision}}
		if err := f.update(t.Context(), func(context.Context) (saved, error) { return next, nil }, both); err != nil {
			t.Fatal(err)
		}
	}
	keptSaves := func() (all []string) {
		entries, _ := f.earlier()
		for _, e := range entries {
			content, _ := savedFile.Read(e.Items[0].Location)
			all = append(all, fmt.Sprintf("%s expires=%t", content.Keys["key"], e.Expires()))
		}
		return all
	}
	save("first", 10, true)
	save("first", 20, true)
	save("second", 30, true)
	save("third", 40, false)
	if got, err := f.newest(); string(got.Keys["key"]) != "third" {
		t.Errorf("the newest save is %v: %v", got, err)
	}
	save("first", 11, true)
	const want = "[first expires=true third expires=false second expires=false]"
	if got := fmt.Sprint(keptSaves()); got != want {
		t.Fatalf("kept %s, want %s", got, want)
	}
	for i := range int64(recentSaves + 5) {
		save(fmt.Sprint(i), 100+i, true)
	}
	if got := keptSaves(); len(got) > recentSaves+4 || fmt.Sprint(got[:3]) != want {
		t.Errorf("after many saves: %v", got)
	}
	os.WriteFile(f.latest, []byte("{"), 0o600)
	if _, err := f.newest(); err != nil {
		t.Errorf("one damaged copy hides the other: %v", err)
	}
	if err := f.erase(t.Context()); err != nil || len(keptSaves()) > 0 {
		t.Errorf("a reset leaves %v: %v", keptSaves(), err)
	}
}
