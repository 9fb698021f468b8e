package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// sections collects lines of a report under their headings.
type sections map[string][]string

func (s sections) add(heading, format string, args ...any) {
	s[heading] = append(s[heading], fmt.Sprintf(format, args...))
}

func (s sections) String() string {
	var text strings.Builder
	for _, heading := range slices.Backward(slices.Sorted(maps.Keys(s))) {
		fmt.Fprintf(&text, "\n%s:\n  %s\n", heading, strings.Join(s[heading], "\n  "))
	}
	return text.String()
}

// describe names a few tests of a unit.
func describe(u *unit, tests []string) string {
	if len(tests) > 4 {
		return fmt.Sprintf("%s: %s and %d more", u, tests[0], len(tests)-1)
	}
	return fmt.Sprintf("%s: %s", u, strings.Join(tests, " "))
}

// summarize prints the slowest tests, those left out, every failure and the totals, in which subtests count as tests.
// If complete is set, a test without a result fails the run.
func (r *runner) summarize(complete bool) error {
	report := sections{}
	var all []result
	for _, u := range r.units {
		var missing []string
		leftOut := map[string][]string{}
		for _, test := range u.tests {
			h := r.historyOf(u, test)
			if len(h.latest) == 0 {
				missing = append(missing, test)
			}
			for _, res := range h.latest {
				if res.failed() {
					report.add("Failures", "%s %s: %s\n%s", u, res.Test, cmp.Or(res.Reason, "failed"), res.Messages)
				} else if res.Outcome == skipped && res.Reason != "" {
					leftOut[res.Reason] = append(leftOut[res.Reason], res.Test)
				}
			}
			if u.tier == tierSearch || !h.passed() {
				for _, replay := range slices.Compact(h.unexplained) {
					report.add("Commands that replay the failures", "RUN='^%s$' %s", test, replay)
				}
			}
			all = append(all, h.latest...)
		}

		for reason, tests := range leftOut {
			report.add("Left out on this machine", "%s: %s", describe(u, tests), reason)
		}
		if complete && len(missing) > 0 {
			report.add("Not run yet; the same command continues with these", "%s", describe(u, missing))
		}
	}
	return r.printTotals(report, all)
}

func (r *runner) printTotals(report sections, all []result) error {
	var lines []byte
	count := map[string]int{}
	slices.SortStableFunc(all, func(a, b result) int { return cmp.Compare(b.Seconds, a.Seconds) })
	for _, res := range all {
		count[res.Outcome]++
		line, _ := json.Marshal(res)
		lines = append(append(lines, line...), '\n')
		if !strings.Contains(res.Test, "/") && len(report["Slowest tests"]) < 15 {
			report.add("Slowest tests", "%6.1fs  %s %s", res.Seconds, res.Package, res.Test)
		}
	}
	if err := writeFile("bin/test-results.json", lines); err != nil {
		return err
	}

	fmt.Printf("%s\n%d passed, %d failed, %d skipped\n", report, count[passed], count[failed], count[skipped])
	incomplete := len(report["Not run yet; the same command continues with these"]) > 0
	if len(report["Commands that replay the failures"]) > 0 || incomplete || len(r.units) > 0 && len(all) == 0 {
		return errReported
	}
	return nil
}

// status lists what keeps the checkout from a release. A later pass does not hide a failure with the same inputs.
func (r *runner) status() error {
	report := sections{}
	done, total := 0, 0
	for _, u := range r.units {
		for _, test := range u.tests {
			if h := r.historyOf(u, test); len(h.unexplained) > 0 {
				report.add("Unexplained failures; fix each, or run make test-explain TEST=name WHY='the cause'",
					"%s: RUN='^%s$' %s", u, test, h.unexplained[0])
			}
		}
		if u.tier == tierSearch {
			continue
		}

		pending := r.pending(u)
		if len(pending) > 0 {
			report.add("Without a pass; make test-full runs these", "%s", describe(u, pending))
		}
		done += len(u.tests) - len(pending)
		total += len(u.tests)
	}

	fmt.Printf("%s\n%d of the gate's %d tests have passed with their present inputs.\n", report, done, total)
	if len(report) > 0 {
		return errReported
	}
	fmt.Println("The gate has passed.")
	return nil
}

// list prints each job with its tier and its last duration.
func (r *runner) list() {
	for _, j := range r.jobs(r.units) {
		fmt.Printf("%-7s %-5s %5.0fs %5.0fs CPU  %s\n", j.units[0].tier, j.units[0].bed, j.cost.Seconds, j.cost.CPUSeconds, j)
		for _, u := range j.units {
			fmt.Printf("    %s\n", describe(u, u.tests))
		}
	}
}

// budgets compares each tier's recorded durations with its budget. A tier needs at least as long as its jobs take on
// the two slots, and at least as long as two cores need for its work.
func (r *runner) budgets() error {
	totals := map[string]cost{}
	unknown := map[string]int{}
	for _, j := range r.jobs(r.units) {
		tier := j.units[0].tier
		totals[tier] = cost{totals[tier].Seconds + j.cost.Seconds*float64(j.slots()), totals[tier].CPUSeconds + j.cost.CPUSeconds}
		if j.cost.Seconds == 0 {
			unknown[tier]++
		}
	}

	var err error
	for _, tier := range slices.Sorted(maps.Keys(r.table.budgets)) {
		minutes := max(totals[tier].Seconds, totals[tier].CPUSeconds) / 2 / 60
		fmt.Printf("%-7s %4.0f of %3.0f minutes, and %d jobs without a duration\n", tier, minutes, r.table.budgets[tier], unknown[tier])
		if minutes > r.table.budgets[tier] {
			err = fmt.Errorf("the tier %s exceeds its budget: shorten its tests, or move repetitions to the search", tier)
		}
	}
	return err
}
