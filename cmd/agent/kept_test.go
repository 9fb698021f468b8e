package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/kept"
)

func TestKeptCommand(t *testing.T) {
	dir := t.TempDir()
	store := kept.Store{Dir: filepath.Join(dir, "store"), StateDir: dir, Owner: "demo/db"}
	path := filepath.Join(dir, "data")
	run := func(args, want string) {
		t.Helper()
		var out strings.Builder
		cmd := command()
		cmd.SetOut(&out)
		cmd.SetErr(&out)
		cmd.SetArgs(strings.Fields("kept --state-dir " + dir + " " + args))
		if err := cmd.Execute(); err != nil {
			out.WriteString("error: " + err.Error())
		}
		if !strings.Contains(out.String(), want) {
			t.Errorf("kept %s printed %q, want %q", args, &out, want)
		}
	}
	run("list", "keeps no data")
	run("list -o json", "[]")
	os.WriteFile(path, []byte("old"), 0o600)
	entry, err := store.Move(kept.Request{Paths: []string{path}, Reason: "a repair"})
	if err != nil {
		t.Fatal(err)
	}
	os.WriteFile(path, []byte("new"), 0o600)
	run("list", entry.ID+"  demo/db  0.0 MiB  until verified")
	run("list -o json --store "+store.Dir, `"reason": "a repair"`)
	run("lst", "error: unknown command")
	run("restore", "error: name one id")
	run("restore id /new", "with --to")
	run("restore ../..", "error: this host keeps nothing")
	run("restore "+entry.ID+" --to=", "is not an absolute path")
	run("restore "+entry.ID+" --to "+path, "exists: name a new path")
	run("restore "+entry.ID+" --to "+path+"2", "Copied")
	run("restore "+entry.ID, "Kept the present data")
	for _, name := range []string{path, path + "2"} {
		if got, _ := os.ReadFile(name); string(got) != "old" {
			t.Errorf("%s has %q", name, got)
		}
	}
	run("discard "+entry.ID, "add --force")
	run("discard --force "+entry.ID, "Discarded")
	os.Rename(store.Dir, store.Dir+".unmounted")
	run("list", "this list is incomplete")
}
