package structure

import (
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the generated tables of the documentation")

var (
	gateCall = regexp.MustCompile(`\.gate\(version\.Level(\d+), (?:"spec|d\.Type\.Field\+")\.([^"]+)"`)
)

// TestFunctionalLevelTable compares the documented Resource fields of each functional level with the gates in internal/typespec.
func TestFunctionalLevelTable(t *testing.T) {
	var rows []string
	for path, text := range readSources(t) {
		if !strings.HasPrefix(path, "internal/typespec/") {
			continue
		}
		calls := gateCall.FindAllStringSubmatch(text, -1)
		if len(calls) != strings.Count(text, ".gate(") {
			t.Errorf("%s: a call of gate has no literal level and field", path)
		}
		for _, call := range calls {
			rows = append(rows, fmt.Sprintf("| %s | `%s` |\n", call[1], call[2]))
		}
	}
	slices.Sort(rows)
	wantGenerated(t, "docs/reference/functional-levels.md", "| Level | Field of `spec` |\n| --- | --- |\n"+strings.Join(rows, ""))
}
