package structure

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// switchUse matches a place at which the build tag mutation can switch a rule off.
var switchUse = regexp.MustCompile(`[^.\w]enforced\(((?:[rR]ule|R\d)\w+|R\d)\)`)

// TestEverySwitchHasAMutant requires a mutation_test.go to name each rule that can be switched off.
func TestEverySwitchHasAMutant(t *testing.T) {
	for _, problem := range readSources(t).untestedSwitches() {
		t.Error(problem)
	}
}

func TestUntestedSwitches(t *testing.T) {
	got := sources{
		"pkg/a/a.go":              "if enforced(ruleOne) && !enforced(RuleTwo) || enforced(R3) {",
		"pkg/b/b.go":              "if enforced(ruleOne) {",
		"pkg/a/mutation_test.go":  "Disabled = R3",
		"test/x/mutation_test.go": "a.Disabled = a.RuleOne",
	}.untestedSwitches()
	want := []string{"pkg/a/a.go: no mutation_test.go switches RuleTwo off", "pkg/b/b.go: no mutation_test.go switches ruleOne off"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func (s sources) untestedSwitches() []string {
	var problems []string
	for file, content := range s {
		if !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") || !strings.Contains(content, "enforced(") {
			continue
		}
		for _, use := range switchUse.FindAllStringSubmatch(content, -1) {
			if !s.switchesOff(path.Dir(file), use[1]) {
				problems = append(problems, file+": no mutation_test.go switches "+use[1]+" off")
			}
		}
	}
	slices.Sort(problems)
	return problems
}

// switchesOff reports whether a mutation test names the rule of the package in dir, or its exported alias.
func (s sources) switchesOff(dir, rule string) bool {
	exporter := path.Base(dir)
	if strings.HasPrefix(dir, "pkg/nodeagent/internal/") {
		exporter = "agentsim"
	}
	inside := regexp.MustCompile(`[^.\w]` + rule + `\b`)
	outside := regexp.MustCompile(`\b` + exporter + `\.R` + rule[1:] + `\b`)
	for file, content := range s {
		if path.Base(file) == "mutation_test.go" && (outside.MatchString(content) || path.Dir(file) == dir && inside.MatchString(content)) {
			return true
		}
	}
	return false
}
