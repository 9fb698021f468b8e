package regressions

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testsupport/need"
)

const sampleDir = "test/regressions/testdata/sample"

// samplePatch replaces the value of the sample's constant, and names a test of the sample.
func samplePatch(t *testing.T, test, value string) patch {
	t.Helper()
	const format = `A bug.

Package: %[1]s
Test: %[2]s

--- a/%[1]s/sample.go
+++ b/%[1]s/sample.go
@@ -3,2 +3,2 @@

-const behaviour = "correct"
+const behaviour = %[3]s
`
	p, err := parsePatch(fmt.Sprintf(format, sampleDir, test, value))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestOnlyAFailureOfTheNamedTestIsACatch(t *testing.T) {
	need.Test(t, need.Programs("git"))
	const subtest = "TestSample/checks (all)"

	c := &checker{timeout: time.Minute}
	for _, tc := range []struct {
		name, test, value string
		wantErr           error
		wantOutcome       outcome
	}{
		{"the test fails", subtest, `"wrong"`, nil, failed},
		{"the test passes", subtest, `"harmless"`, errNotCaught, passed},
		{"only the parent fails", subtest, `"wrong in the parent"`, errNotCaught, passed},
		{"the build fails", subtest, `undefined`, errNotCaught, noResult},
		{"the test skips", subtest, `"skip"`, errNotCaught, skipped},
		{"the process exits", subtest, `"exit"`, errNotCaught, noResult},
		{"the test is gone", "TestSam", `"wrong"`, errUnfitTest, noResult},
		{"the subtest is gone", "TestSample/checks", `"wrong"`, errUnfitTest, noResult},
		{"the test fails anyway", "TestBroken", `"wrong"`, errUnfitTest, failed},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()

			output, err := c.check(t, samplePatch(t, tc.test, tc.value))
			otherOutcome := err != nil && !strings.HasSuffix(err.Error(), string(tc.wantOutcome))
			if !errors.Is(err, tc.wantErr) || otherOutcome {
				t.Errorf("got %v, want %v and a test that %s\n%s", err, tc.wantErr, tc.wantOutcome, quote(output))
			}
		})
	}
}

func TestTimeoutIsNoFailure(t *testing.T) {
	need.Test(t, need.Programs("git"))
	p := samplePatch(t, "TestSample", `"hang"`)
	overlay, err := p.writeOverlay(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}

	c := &checker{timeout: 100 * time.Millisecond}
	if r := c.run(t, p.target, overlay); r.outcome != timedOut {
		t.Errorf("the test %s\n%s", r.outcome, quote(r.output))
	}
}

func TestOutdatedPatchIsNoticed(t *testing.T) {
	need.Test(t, need.Programs("git"))

	p := samplePatch(t, "TestSample/any", `"wrong"`)
	if !p.target.isDeclared() {
		t.Error("an existing test was not found")
	}

	p.target.test = "TestSam"
	if p.target.isDeclared() {
		t.Error("a missing test was found")
	}

	p.diff = strings.Replace(p.diff, "correct", "former", 1)
	if _, err := p.writeOverlay(t.TempDir()); err == nil {
		t.Error("a patch of other code was applied")
	}
}

func TestMalformedPatchIsRefused(t *testing.T) {
	const diff = "\n\n--- a/pkg/a/a.go\n"

	for name, text := range map[string]string{
		"no description": "Package: pkg/a\nTest: TestA" + diff,
		"no package":     "A bug.\n\nTest: TestA" + diff,
		"no test":        "A bug.\n\nPackage: pkg/a" + diff,
		"no diff":        "A bug.\n\nPackage: pkg/a\nTest: TestA\n\n",
		"unknown field":  "A bug.\n\nPackage: pkg/a\nTest: TestA\nSeed: 1" + diff,
		"unknown group":  "A bug.\n\nPackage: pkg/a\nTest: TestA\nGroup: guests" + diff,
	} {
		if _, err := parsePatch(text); err == nil {
			t.Errorf("%s: the patch was accepted", name)
		}
	}
}
