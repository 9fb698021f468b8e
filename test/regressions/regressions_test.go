package regressions

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testsupport/need"
)

var (
	productCode = regexp.MustCompile(`^(api|cmd|controllers|internal|pkg)/.*\.go$`)
	testCode    = regexp.MustCompile(`_test\.go$|(test|testsupport|testdata)/`)
)

// TestPatchesApply compiles nothing, so it can report an outdated patch with the change that has outdated it.
func TestPatchesApply(t *testing.T) {
	need.Test(t, need.Programs("git"))

	for _, p := range readPatches(t) {
		if _, err := p.writeOverlay(t.TempDir()); err != nil {
			t.Errorf("%s: %v", p.name, err)
		}
		if !p.target.isDeclared() {
			t.Errorf("%s: %s has no %s: name the test that now catches this bug", p.name, p.target.dir, p.target.test)
		}
		if strings.HasPrefix(p.target.test, "TestGuest") && p.group != groupGuest {
			t.Errorf("%s: its test runs in the guest, so it needs Group: guest", p.name)
		}
		for _, file := range p.files() {
			if !productCode.MatchString(file) || testCode.MatchString(file) {
				t.Errorf("%s: %s is not product code", p.name, file)
			}
		}
	}
}

// TestPlantedBugs has bugs that were written on purpose, in code that protects users' data.
func TestPlantedBugs(t *testing.T) {
	checkGroup(t, groupPlanted, need.Namespaces)
}

func TestPastFixes(t *testing.T) {
	postgreSQL := need.Installed("postgresql", "/usr/lib/postgresql/*/bin/postgres")
	checkGroup(t, groupPastFixes, need.Network, need.LoopDevices, need.Cgroups, need.Binaries, need.APIServer, postgreSQL)
}

func TestPastFixesInGuest(t *testing.T) {
	checkGroup(t, groupGuest, need.Built("quorate-vm", "vm"))
}

// checkGroup has a subtest for each patch of the group. The requirements are those of the tests that the patches name.
func checkGroup(t *testing.T, group string, requirements ...need.Requirement) {
	if os.Getenv("QUORATE_TEST_FULL") == "" {
		t.Skip("long test: QUORATE_TEST_FULL=1 runs it")
	}
	need.Test(t, need.Programs("git"), need.All(requirements...))

	c := &checker{timeout: 10 * time.Minute}
	for _, p := range readPatches(t) {
		if p.group != group {
			continue
		}
		t.Run(p.name, func(t *testing.T) {
			t.Parallel()

			output, err := c.check(t, p)
			if err != nil {
				t.Fatalf("%v\n%s", err, quote(output))
			}
			t.Logf("caught by %s:\n%s", p.target.test, quote(output))
		})
	}
}

// quote marks another run's output, so that its lines are not taken for results of this run. It omits the middle of a
// long output, such as the trace of a simulation.
func quote(output string) string {
	const linesAtEachEnd = 30

	lines := strings.Split(strings.TrimSpace(output), "\n")
	if len(lines) > 2*linesAtEachEnd {
		last := lines[len(lines)-linesAtEachEnd:]
		lines = append(lines[:linesAtEachEnd:linesAtEachEnd], "...")
		lines = append(lines, last...)
	}
	return "| " + strings.Join(lines, "\n| ")
}
