package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestGate runs the gate over the events of a real test binary, with the repository's list of expected skips.
func TestGate(t *testing.T) {
	binary := filepath.Join(t.TempDir(), "sample.test")
	if out, err := exec.Command("go", "test", "-vet=off", "-c", "-o", binary, "./testdata/sample").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	sample := "-- go tool test2json -p sample " + binary + " -test.v=test2json -test.run "
	const goTest = "-- go test -json -vet=off -count=1 ./testdata/sample -run "
	for name, tc := range map[string]struct{ args, main, full, partial, totals, says string }{
		"pass":                  {args: sample + "Pass|Long", totals: "2 passed, 0 failed, 1 skipped", says: "sample TestPass"},
		"assertion":             {args: sample + "Pass|Fail", totals: "2 passed, 1 failed, 0 skipped", says: "rows were lost"},
		"timeout and failure":   {args: goTest + "Fail|Hang -timeout 2s", totals: "0 passed, 2 failed, 0 skipped", says: "TestHang: did not finish"},
		"crash":                 {args: goTest + "Pass|Panic", totals: "2 passed, 1 failed, 0 skipped", says: "boom"},
		"exit 0 in a test":      {args: goTest + "Pass|Exit", totals: "3 passed, 1 failed, 0 skipped", says: "did not finish"},
		"unexpected skips":      {args: sample + "NoHelm|NoRoot", totals: "1 passed, 2 failed, 0 skipped", says: "sub: unexpected skip: no root"},
		"long skip in full":     {args: sample + "Pass|Long", full: "1", totals: "2 passed, 1 failed, 0 skipped", says: "unexpected skip"},
		"required but skipped":  {args: "-require TestLong " + sample + "Pass|Long", totals: "2 passed, 1 failed, 1 skipped", says: "TestLong did not run"},
		"empty selection":       {args: sample + "Renamed", totals: "0 passed, 1 failed, 0 skipped", says: "no test ran"},
		"early TestMain":        {args: sample + "Pass", main: "early", totals: "0 passed, 1 failed, 0 skipped", says: "without running"},
		"failed teardown":       {args: sample + "Pass", main: "teardown", totals: "2 passed, 1 failed, 0 skipped", says: "outside of a test"},
		"unbuilt":               {args: "-- go test -json ./testdata/unbuilt", totals: "0 passed, 1 failed, 0 skipped", says: "undefined: missing"},
		"truncated events":      {args: `-- echo {"Action":"start","Package":"p"}`, totals: "0 passed, 1 failed, 0 skipped", says: "p: did not finish"},
		"missing command":       {args: "-- ./missing", totals: "0 passed, 1 failed, 0 skipped", says: "no such file"},
		"missing program":       {args: sample + "Pass|Needs", totals: "2 passed, 1 failed, 0 skipped", says: "unexpected skip: needs the program absent"},
		"skipped package":       {args: sample + "Pass", main: "needs", totals: "0 passed, 1 failed, 0 skipped", says: "unexpected skip: needs the program absent"},
		"skipped check":         {args: "-check c -- echo SKIP: needs root", totals: "0 passed, 1 failed, 0 skipped", says: "unexpected skip"},
		"partial, left out":     {args: "-require TestNeeds " + sample + "Pass|Needs", partial: "1", totals: "2 passed, 0 failed, 1 skipped", says: "  needs the program absent\n      sample TestNeeds\n"},
		"partial, other skip":   {args: sample + "NoRoot", partial: "1", totals: "1 passed, 1 failed, 0 skipped", says: "unexpected skip"},
		"partial, failure":      {args: sample + "Needs|Fail", partial: "1", totals: "0 passed, 1 failed, 1 skipped", says: "rows were lost"},
		"partial, renamed test": {args: "-require TestGone " + sample + "Needs", partial: "1", totals: "0 passed, 1 failed, 1 skipped", says: "TestGone did not run"},
		"passing check":         {args: "-check c -- echo hello", totals: "1 passed, 0 failed, 0 skipped", says: "hello"},
		"failing check":         {args: "-check c -- false", totals: "0 passed, 1 failed, 0 skipped", says: "exit status 1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("SAMPLE_MAIN", tc.main)
			t.Setenv("QUORATE_TEST_FULL", tc.full)
			t.Setenv("QUORATE_TEST_PARTIAL", tc.partial)
			flags := []string{"-results", filepath.Join(t.TempDir(), "results"), "-skips", "../../test-skips.txt"}
			var out strings.Builder
			ran, summed := run(append(flags, strings.Fields(tc.args)...), &out), run(flags, &out)
			if ok := strings.Contains(tc.totals, " 0 failed"); (ran == nil) != ok || (summed == nil) != ok {
				t.Errorf("run: %v, summary: %v; want success: %t", ran, summed, ok)
			}
			if !strings.HasSuffix(out.String(), "\n"+tc.totals+"\n") || !strings.Contains(out.String(), tc.says) {
				t.Errorf("want %q and %q in:\n%s", tc.says, tc.totals, &out)
			}
		})
	}
}

func TestLaterPassDoesNotHideFailure(t *testing.T) {
	file := filepath.Join(t.TempDir(), "results")
	var out strings.Builder
	for _, command := range []string{"false", "true"} {
		_ = run([]string{"-results", file, "-check", "same", command}, &out)
	}
	if err := run([]string{"-results", file}, &out); err == nil || !strings.HasSuffix(out.String(), "1 passed, 1 failed, 0 skipped\n") {
		t.Errorf("error %v after:\n%s", err, &out)
	}
}

func TestFilteredRunNeedsOneTest(t *testing.T) {
	flags := "-results " + filepath.Join(t.TempDir(), "results") + " "
	var out strings.Builder
	for _, step := range []struct {
		args   string
		passes bool
	}{{"-filtered true", true}, {"", false}, {"-filtered -check selected true", true}, {"", true}, {"-filtered false", false}} {
		if err := run(strings.Fields(flags+step.args), &out); (err == nil) != step.passes {
			t.Errorf("%q: error %v after:\n%s", step.args, err, &out)
		}
	}
	if strings.Count(out.String(), "no test ran") != 1 {
		t.Error(&out)
	}
}

func TestMissingHistoryIsListed(t *testing.T) {
	t.Setenv("QUORATE_TEST_PARTIAL", "")
	flags := "-results " + filepath.Join(t.TempDir(), "results") + " -skips ../../test-skips.txt "
	var out strings.Builder
	for _, args := range []string{"-check other true", "-check apidiff-v1 echo SKIP: needs the git history of v1", ""} {
		if err := run(strings.Fields(flags+args), &out); err != nil {
			t.Errorf("%s: %v", args, err)
		}
	}
	const want = "  needs the git history of v1\n      check apidiff-v1\n\n1 passed, 0 failed, 1 skipped\n"
	if !strings.HasSuffix(out.String(), want) {
		t.Error(&out)
	}
}

func TestInvalidSkipRules(t *testing.T) {
	for _, line := range []string{"always", "always  ", "sometimes x", "short ("} {
		file := filepath.Join(t.TempDir(), "skips")
		if err := os.WriteFile(file, []byte("# comment\n"+line), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := loadSkipRules(file, false, false); err == nil || !strings.Contains(err.Error(), "skips:2: ") {
			t.Errorf("%q: got %v, want an error for line 2", line, err)
		}
	}
}

func TestHeadlines(t *testing.T) {
	got := headlines("=== RUN   TestA\n    a_test.go:7: timed out\n    dump.go:9: the log:\n        b.go:1: a line of it\n--- FAIL: TestA\n")
	if want := "    a_test.go:7: timed out\n    dump.go:9: the log:\n"; got != want {
		t.Errorf("headlines() = %q, want %q", got, want)
	}
}
