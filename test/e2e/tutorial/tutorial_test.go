package tutorial

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
)

// shows is what a reader is to see, by the beginning of the line that shows it.
var shows = map[string]string{
	"kubectl quorate status":                   "shop",
	"kubectl quorate events":                   "Proven",
	"kubectl quorate move":                     "node-c",
	"kubectl get quorate -A":                   "demo",
	"sudo bin/quorate-lab exec client -- curl": `"count":1`,
	"wait": "outage",
	"kubectl get rg shop -n demo -o jsonpath": "ReservationPreempted",
	"kubectl quorate audit":                   "nothing found",
	"sudo bin/quorate-lab audit --beside":     "nothing found",
	"kubectl get qq ":                         "demo",
	"kubectl wait rg shop -n demo --for=jsonpath='{.status.owner}'=node-a": "condition met",
}

func TestSteps(t *testing.T) {
	page := "# One\n```\ntype this\n\n  and this\n```\ntext\n```console\n$ shown\n```\n## Two\n```sh\nand that\n```\n```yaml\na: b\n```\n"
	want := []Step{{"One", 3, "type this"}, {"One", 5, "  and this"}, {"Two", 13, "and that"}}
	if diff := cmp.Diff(want, Steps(page)); diff != "" {
		t.Error(diff)
	}
	page = "1. In a list\n\n   ```sh\n   cat <<EOF\n   a:\n     b\n   EOF\n   for x in y; do\n     z\n   done\n   last\n   ```\n"
	want = []Step{{"", 4, "cat <<EOF\na:\n  b\nEOF"}, {"", 8, "for x in y; do\n  z\ndone"}, {"", 11, "last"}}
	if diff := cmp.Diff(want, Steps(page)); diff != "" {
		t.Error(diff)
	}
	page = "```sh\n# a comment\nf() {\n  g\n}\na &&\n  b &&\n  c\nlast\n```\n"
	want = []Step{{"", 3, "f() {\n  g\n}"}, {"", 6, "a &&\n  b &&\n  c"}, {"", 9, "last"}}
	if diff := cmp.Diff(want, Steps(page)); diff != "" {
		t.Error(diff)
	}
}

// checkout returns the top directory, in which the pages' commands are typed.
func checkout(t *testing.T) string {
	t.Helper()
	need.Test(t, need.Cluster)
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func stepsOf(t *testing.T, page string) []Step {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(checkout(t), page))
	if err != nil {
		t.Fatal(err)
	}
	return Steps(string(text))
}

// mustType types a step, requires that it succeeds, and returns its output.
func mustType(t *testing.T, s *Shell, page string, step Step) string {
	t.Helper()
	began := time.Now()
	out, code, err := s.Run(step.Command)
	t.Logf("%4d  %5.1fs  %s", step.Line, time.Since(began).Seconds(), step.Command)
	if err != nil || code != 0 {
		t.Fatalf("%s:%d (%s) ends with %d (%v):\n%s", page, step.Line, step.Section, code, err, out)
	}
	return out
}

// newReader starts the shell of a reader who uses the default lab, and takes that lab down at the end.
func newReader(t *testing.T) *Shell {
	t.Helper()
	root := checkout(t)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	t.Cleanup(cancel)
	s, err := NewShell(ctx, root, "PATH="+withSudo(t))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = s.End() // it is over, or killed
		if t.Failed() {
			keepLogs(t)
		}
		down := exec.CommandContext(context.WithoutCancel(ctx), filepath.Join(root, "bin", "quorate-lab"), "down")
		if out, err := down.CombinedOutput(); t.Failed() {
			t.Logf("the lab goes: %v: %s", err, out)
		}
	})
	return s
}

// keepLogs saves the logs of the reader's lab, because the typed commands alone rarely explain a failure.
func keepLogs(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), 30*time.Second)
	defer cancel()

	l, err := lab.Attach(ctx, "")
	if err != nil {
		t.Logf("there are no logs to keep: %v", err)
		return
	}
	beside.KeepLogs(l)
}

// TestTutorial types every line of the tutorial, in one session. Each has to succeed, and to show what the text says.
func TestTutorial(t *testing.T) {
	const page = "docs/tutorial.md"
	s := newReader(t)
	seen := map[string]bool{}
	for _, step := range stepsOf(t, page) {
		out := mustType(t, s, page, step)
		for begin, text := range shows {
			if strings.HasPrefix(step.Command+" ", begin) {
				seen[begin] = true
				if !strings.Contains(out, text) {
					t.Errorf("%s:%d (%s) does not show %q, but\n%s", page, step.Line, step.Section, text, out)
				}
			}
		}
	}
	for begin := range shows {
		if !seen[begin] {
			t.Errorf("no line of the tutorial begins with %q", begin)
		}
	}
}

// withSudo is a PATH with sudo in it: to root it means nothing, and not every machine has it.
func withSudo(t *testing.T) string {
	t.Helper()
	if _, err := exec.LookPath("sudo"); err == nil {
		return os.Getenv("PATH")
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "sudo"), []byte("#!/bin/sh\nexec \"$@\"\n"), 0o700); err != nil { //nolint:gosec // it is to be run
		t.Fatal(err)
	}
	return dir + ":" + os.Getenv("PATH")
}
