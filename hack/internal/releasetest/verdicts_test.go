package releasetest

import (
	"strings"
	"testing"
)

// endings has a test for each way in which a test can end.
const endings = `package sample

import (
	"os"
	"syscall"
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	switch os.Getenv("MAIN") {
	case "early":
	case "needs":
		os.Stdout.WriteString("SKIP: needs the program absent\n")
	case "teardown":
		m.Run()
		os.Exit(1)
	default:
		m.Run()
	}
}

func TestPass(t *testing.T)   { t.Run("sub", func(*testing.T) {}) }
func TestFail(t *testing.T)   { t.Error("rows were lost") }
func TestLong(t *testing.T)   { t.Skip("QUORATE_TEST_FULL=1 runs it") }
func TestNoHelm(t *testing.T) { t.Log("QUORATE_TEST_FULL"); t.Skip("no helm") }
func TestNoRoot(t *testing.T) { t.Run("sub", func(t *testing.T) { t.Skip("no root") }) }
func TestNeeds(t *testing.T)  { t.Skip("needs the program absent") }
func TestHang(*testing.T)     { time.Sleep(time.Hour) }
func TestPanic(*testing.T)    { go panic("boom"); time.Sleep(time.Hour) }
func TestExit(*testing.T)     { syscall.Exit(0) }
func TestLast(*testing.T)     {}
`

// TestVerdicts runs real test binaries, with the repository's list of expected skips.
func TestVerdicts(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	c.write("sample/sample_test.go", endings)
	c.write("unbuilt/unbuilt_test.go", fakeTest+"func TestX(t *testing.T) { missing() }")
	const partial = "echo 'exit 3' >>hack/preflight.sh; "

	for name, tc := range map[string]struct{ before, row, totals, says string }{
		"pass":                {row: "sample | + TestPass TestLong | short go_test", totals: "2 passed, 0 failed, 1 skipped", says: "sample TestPass"},
		"assertion":           {row: "sample | + TestPass TestFail | go_test", totals: "2 passed, 1 failed", says: "rows were lost"},
		"timeout":             {row: "sample | + TestFail TestHang | TIMEOUT=2s go_test", totals: "0 passed, 2 failed", says: "TestHang: did not finish"},
		"crash":               {row: "sample | + TestPanic TestLast | go_test", totals: "0 passed, 1 failed", says: "continues with these:\n  sample (x): TestLast"},
		"exit 0 in a test":    {row: "sample | + TestPass TestExit | go_test", totals: "0 passed, 2 failed", says: "TestExit"},
		"unexpected skips":    {row: "sample | + TestNo.* | short go_test", totals: "1 passed, 2 failed", says: "sub: unexpected skip: no root"},
		"long skip":           {row: "sample | + TestLong | go_test", totals: "0 passed, 1 failed", says: "unexpected skip"},
		"renamed subtest":     {row: "sample | + TestPass /other | go_test", totals: "1 passed, 1 failed", says: "no subtest that matches /other"},
		"several subtests":    {row: "sample | + TestPass /other|sub | go_test", totals: "2 passed, 0 failed"},
		"early TestMain":      {row: "sample | + TestPass | MAIN=early go_test", totals: "0 passed, 1 failed", says: "did not run"},
		"failed teardown":     {row: "sample | + TestPass | MAIN=teardown go_test", totals: "0 passed, 1 failed", says: "clean-up failed"},
		"failed command":      {row: "sample | + TestPass | go_test; false", totals: "0 passed, 1 failed", says: "the command"},
		"unbuilt":             {row: "unbuilt | + | go_test", totals: "0 passed, 1 failed", says: "undefined: missing"},
		"in a guest":          {row: `sample | + TestPass | go_test | sed 's/sample"/sample (guest)"/'`, totals: "2 passed, 0 failed"},
		"no events":           {row: "sample | + TestPass | true", totals: "0 passed, 1 failed", says: "the command"},
		"missing program":     {row: "sample | + TestNeeds | go_test", totals: "0 passed, 1 failed", says: "unexpected skip: needs the program"},
		"skipped package":     {row: "sample | + TestPass | MAIN=needs go_test", totals: "0 passed, 1 failed", says: "unexpected skip: needs the program"},
		"passing check":       {row: "| | true", totals: "1 passed, 0 failed"},
		"failing check":       {row: "| | ./missing", totals: "0 passed, 1 failed", says: "No such file"},
		"skipped check":       {row: "| | echo SKIP: needs root", totals: "0 passed, 1 failed", says: "unexpected skip"},
		"partial, left out":   {before: partial, row: "sample | + TestNeeds | go_test", totals: "0 passed, 0 failed, 1 skipped", says: "TestNeeds: needs the program absent"},
		"partial, other skip": {before: partial, row: "sample | + TestNoRoot | go_test", totals: "1 passed, 1 failed", says: "unexpected skip"},
		"partial in CI":       {before: partial + "export CI=true; ", row: "| | true", totals: "CI=true requires root"},
	} {
		c.write("hack/tests.txt", fakeTable+"short | cpu | rest | | .* | | go_test\nshort | lab | x | | "+tc.row)
		out, err := c.try("git checkout -q hack/preflight.sh; " + tc.before + "AGAIN=1 hack/test.sh x")
		passes := strings.Contains(tc.totals, " 0 failed")
		if (err == nil) != passes || !strings.Contains(out, tc.totals) || !strings.Contains(out, tc.says) {
			t.Errorf("%s: want %q and %q, got %v:\n%s", name, tc.says, tc.totals, err, out)
		}
	}
}
