package main

import (
	"fmt"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const (
	tierSearch = "search"
	bedCPU     = "cpu"
	bedAlone   = "alone"
	labTests   = "test/e2e"
)

// slotsOf gives the number of a machine's two lab slots that a job takes on each bed.
var slotsOf = map[string]int{bedCPU: 0, "lab": 1, bedAlone: 2}

// row is a line of hack/tests.txt, which explains the columns.
type row struct {
	line         int
	tier, bed    string
	names, needs []string
	command      string
}

// unit is the part of a row that belongs to one package. A row without packages is a check, with a single unit.
type unit struct {
	row
	pkg      string
	tests    []string
	subtests string
	form     string

	inputs  func(file string) bool
	key     string
	records []record
}

// table holds all units, and each tier's budget in minutes.
type table struct {
	units   []*unit
	budgets map[string]float64
	// taken holds the tests that a row has claimed, as "package test".
	taken map[string]bool
}

func readTable(file string, source *tree) (*table, error) {
	content, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	t := &table{budgets: map[string]float64{}, taken: map[string]bool{}}
	for i, line := range strings.Split(string(content), "\n") {
		if err := t.addLine(i+1, line, source); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, i+1, err)
		}
	}

	for name, p := range source.packages {
		for _, test := range p.tests {
			if !t.taken[name+" "+test] {
				return nil, fmt.Errorf("%s: no row runs %s of %s: add it to a row", file, test, name)
			}
		}
	}
	return t, nil
}

func (t *table) addLine(number int, line string, source *tree) (err error) {
	words := strings.Fields(line)
	if len(words) == 0 || words[0][0] == '#' {
		return nil
	}
	if len(words) == 3 && words[0] == "budget" {
		t.budgets[words[1]], err = strconv.ParseFloat(words[2], 64)
		return err
	}

	cells := regexp.MustCompile(`\s\|`).Split(line, 7)
	if len(cells) != 7 || len(strings.Fields(cells[2])) == 0 {
		return fmt.Errorf("write seven columns, with a name in the third")
	}
	r := row{
		line: number, tier: words[0], bed: strings.TrimSpace(cells[1]),
		names: strings.Fields(cells[2]), needs: strings.Fields(cells[3]), command: strings.TrimSpace(cells[6]),
	}
	if _, known := t.budgets[r.tier]; !known && r.tier != tierSearch {
		return fmt.Errorf("the tier %s has no budget: correct its name, or add a line for it above", r.tier)
	}
	if _, known := slotsOf[r.bed]; !known {
		return fmt.Errorf("there is no bed %q: use cpu, lab or alone", r.bed)
	}
	return t.addUnits(r, strings.Fields(cells[4]), strings.Fields(cells[5]), source)
}

// addUnits gives a row the matching tests that no earlier row has claimed.
func (t *table) addUnits(r row, packages, tests []string, source *tree) error {
	template := unit{row: r}
	for _, need := range r.needs {
		if form, found := strings.CutPrefix(need, "on:"); found {
			template.form = form
		}
	}
	if len(packages) == 0 {
		template.tests = r.names[:1]
		t.units = append(t.units, &template)
		return nil
	}

	repeats := slices.Contains(tests, "+")
	tests = slices.DeleteFunc(tests, func(word string) bool { return word == "+" })
	if last := len(tests) - 1; last >= 0 && tests[last][0] == '/' {
		template.subtests = tests[last]
		tests = tests[:last]
	}
	names, err := matching(packages, slices.Sorted(maps.Keys(source.packages)))
	if err != nil {
		return err
	}
	var free []string
	for _, name := range names {
		for _, test := range source.packages[name].tests {
			if repeats || !t.taken[name+" "+test] {
				free = append(free, name+" "+test)
			}
		}
	}
	chosen, err := matching(tests, free)
	if err != nil {
		return err
	}

	units := map[string]*unit{}
	for _, entry := range chosen {
		name, test, _ := strings.Cut(entry, " ")
		if units[name] == nil {
			u := template
			u.pkg = name
			units[name] = &u
			t.units = append(t.units, &u)
		}
		units[name].tests = append(units[name].tests, test)
		t.taken[entry] = t.taken[entry] || !repeats
	}
	return nil
}

// matching returns the entries whose last word matches, in the order of the patterns. A pattern that matches nothing is
// an error, so that a renamed test cannot drop out of its tier unnoticed.
func matching(patterns, entries []string) ([]string, error) {
	if len(patterns) == 0 || patterns[0][0] == '-' {
		patterns = append([]string{".*"}, patterns...)
	}

	var chosen []string
	for _, pattern := range patterns {
		text, excludes := strings.CutPrefix(pattern, "-")
		expression, err := regexp.Compile(`(^| )(` + strings.ReplaceAll(text, "/...", `(/\S*)?`) + `)$`)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(entries, expression.MatchString) {
			return nil, fmt.Errorf("%s matches nothing that earlier rows have left: correct or remove it", pattern)
		}
		if excludes {
			chosen = slices.DeleteFunc(chosen, expression.MatchString)
			continue
		}
		earlier := chosen
		for _, entry := range entries {
			if expression.MatchString(entry) && !slices.Contains(earlier, entry) {
				chosen = append(chosen, entry)
			}
		}
	}
	return chosen, nil
}

// choose returns the units of the selected tiers, names and packages.
func (t *table) choose(selections []string) ([]*unit, error) {
	all := t.units
	for _, u := range t.units {
		// The search repeats each lab test of the gate on a busy machine.
		if u.tier != tierSearch && u.bed == "lab" && u.isLab() {
			loaded := *u
			loaded.tier = tierSearch
			loaded.names = []string{"load-" + u.names[0]}
			loaded.command = "under_load; " + u.command
			all = append(all, &loaded)
		}
	}

	selected := map[*unit]bool{}
	for _, selection := range selections {
		matches := func(u *unit) bool { return u.selectedBy(selection) }
		if !slices.ContainsFunc(all, matches) {
			matches = func(u *unit) bool { return strings.Contains(" "+strings.Join(u.names, " "), " "+selection+"-") }
		}
		if !slices.ContainsFunc(all, matches) {
			return nil, fmt.Errorf("there is no tier, name or package %s: see hack/tests.txt", selection)
		}
		for _, u := range all {
			selected[u] = selected[u] || matches(u)
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(u *unit) bool { return !selected[u] }), nil
}

// narrow keeps the tests of these packages that match the filter, like go test's -run. A filter that matches no test
// selects subtests instead.
func narrow(units []*unit, packages []string, filter string) ([]*unit, error) {
	units = slices.DeleteFunc(units, func(u *unit) bool {
		return len(packages) > 0 && !slices.ContainsFunc(packages, u.inPackages)
	})
	if len(units) == 0 {
		return nil, fmt.Errorf("PACKAGES names none of the selected packages: write them like ./pkg/policy or ./pkg/... instead")
	}

	top, below, _ := strings.Cut(filter, "/")
	expression, err := regexp.Compile(top)
	if err != nil {
		return nil, fmt.Errorf("RUN=%s: %w", filter, err)
	}
	if !slices.ContainsFunc(units, func(u *unit) bool { return slices.ContainsFunc(u.tests, expression.MatchString) }) {
		if strings.HasPrefix(strings.TrimPrefix(top, "^"), "Test") {
			return nil, fmt.Errorf("RUN=%s matches none of the selected tests", filter)
		}
		return narrow(units, nil, "/"+filter)
	}

	return slices.DeleteFunc(units, func(u *unit) bool {
		u.tests = slices.DeleteFunc(slices.Clone(u.tests), func(test string) bool { return !expression.MatchString(test) })
		if below != "" {
			u.subtests = "/" + below
		}
		return len(u.tests) == 0
	}), nil
}

// subtestPattern encloses each level's expression. go test would take what follows a bare | for a top-level test.
func (u *unit) subtestPattern() string {
	if u.subtests == "" {
		return ""
	}
	return "/(" + strings.ReplaceAll(u.subtests[1:], "/", ")/(") + ")"
}

func (u *unit) selectedBy(selection string) bool {
	if selection == u.tier || slices.Contains(u.names, selection) {
		return true
	}
	return u.tier != tierSearch && (selection == "gate" || strings.HasPrefix(selection, "./") && u.inPackages(selection))
}

// inPackages matches a pattern of the go command. The word "machines" stands for the tests that start guests themselves.
func (u *unit) inPackages(pattern string) bool {
	if dir, found := strings.CutSuffix(pattern, "/..."); found {
		return u.pkg != "" && within(u.pkg, path.Clean(dir))
	}
	return pattern == "./"+u.pkg || pattern == "machines" && u.names[0] == "guest-machines"
}

func (u *unit) isLab() bool { return within(u.pkg, labTests) && slices.Contains(u.needs, "build") }

// formFrom applies the user's form of installation to lab tests.
func (u *unit) formFrom(setting string) string {
	if !u.isLab() {
		return ""
	}
	return setting
}

// targets returns the make targets that the unit needs.
func (u *unit) targets() []string {
	targets := slices.DeleteFunc(slices.Clone(u.needs), func(need string) bool { return strings.ContainsAny(need, "@:") })
	if u.form != "" {
		targets = append(targets, "lab-"+u.form)
	}
	return targets
}

func (u *unit) String() string {
	return strings.TrimSpace(u.pkg + " (" + strings.TrimSpace(u.names[0]+" "+u.form) + ")")
}
