package structure

import (
	"path"
	"regexp"
	"strings"
	"testing"
)

// harnessCopies match code that test/internal/e2etest replaces.
var harnessCopies = []struct {
	code *regexp.Regexp
	use  string
}{
	{regexp.MustCompile(`\b(lab\.Up|beside\.(Main|NewBed))\(`), "Suite.Main or Up"},
	{regexp.MustCompile(`\bbeside\.Audit\(|\bfunc (\(.*?\) )?(begin|dumpIfFailed)\(`), "Suite.Begin"},
	{regexp.MustCompile(`"sh", "-c"|\bfunc (\(.*?\) )?shell\(`), "Host.Run, which stops at the first command that fails"},
	{regexp.MustCompile(`\bfunc (\(.*?\) )?eventually\(`), "Host.Eventually or Test.Eventually"},
	{regexp.MustCompile(`\bfunc must\(|\bmust += beside\.Must`), "Test.Must"},
}

// harnessProblems checks the packages below test/e2e that use a lab.
func (s sources) harnessProblems() (problems []string) {
	isSuite := func(file string) bool {
		return strings.HasPrefix(file, "test/e2e/") && strings.HasSuffix(file, "_test.go")
	}
	usesLab := map[string]bool{}
	for file, text := range s {
		if isSuite(file) && strings.Contains(text, `/test/lab"`) {
			usesLab[path.Dir(file)] = true
		}
	}
	for file, text := range s {
		if !isSuite(file) || !usesLab[path.Dir(file)] {
			continue
		}
		for _, copied := range harnessCopies {
			if found := copied.code.FindString(text); found != "" {
				problems = append(problems, file+": "+found+": use e2etest's "+copied.use)
			}
		}
	}
	return problems
}

func TestLabSuitesUseTheHarness(t *testing.T) {
	for _, problem := range readSources(t).harnessProblems() {
		t.Error(problem)
	}
}

func TestHarnessProblems(t *testing.T) {
	for code, want := range map[string]int{
		`l, err := lab.Up(ctx, o, nil)`:           1,
		`func begin(t *testing.T) {`:              1,
		`func (s *scene) shell(script string) {`:  1,
		`bed.Exec(ctx, host, "sh", "-c", script)`: 1,
		`func eventually(t *testing.T) {`:         1,
		`var must = beside.Must`:                  1,
		`bed.Begin(t).Host(host).Run(script)`:     0,
	} {
		suite := sources{"test/e2e/a/a_test.go": code, "test/e2e/a/main_test.go": `import "quorate/test/lab"`, "test/e2e/nolab/a_test.go": code}
		if got := suite.harnessProblems(); len(got) != want {
			t.Errorf("%s: found %q, want %d", code, got, want)
		}
	}
}
