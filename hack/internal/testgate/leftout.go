package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// listLeftOut lists the tests that this machine could not run, by reason and package.
func listLeftOut(results []result) string {
	byReason := map[string]map[string][]testID{}
	for _, r := range results {
		if !r.leftOut() {
			continue
		}
		if byReason[r.Reason] == nil {
			byReason[r.Reason] = map[string][]testID{}
		}
		byReason[r.Reason][r.Package] = append(byReason[r.Reason][r.Package], r.testID)
	}
	if len(byReason) == 0 {
		return ""
	}
	lines := []string{"\nLeft out on this machine:"}
	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		lines = append(lines, "  "+reason)
		for _, name := range slices.Sorted(maps.Keys(byReason[reason])) {
			lines = append(lines, "      "+describeTests(byReason[reason][name]))
		}
	}
	return strings.Join(lines, "\n") + "\n"
}

// describeTests names some tests of one package.
func describeTests(tests []testID) string {
	switch first := tests[0]; {
	case first.Test == "":
		return first.String() + " (all tests)"
	case len(tests) == 1:
		return first.String()
	default:
		return fmt.Sprintf("%s and %d more", first, len(tests)-1)
	}
}
