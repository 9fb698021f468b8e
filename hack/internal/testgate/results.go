package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
)

// slowest is how many tests the summary lists by duration.
const slowest = 25

// testID names a test, or a package if Test is empty.
type testID struct{ Package, Test string }

func (id testID) String() string {
	return strings.TrimSpace(strings.TrimPrefix(id.Package, "github.com/quorate/quorate/") + " " + id.Test)
}

type outcome string

const (
	passed  outcome = "pass"
	failed  outcome = "fail"
	skipped outcome = "skip"
)

// result is the verdict on a test or a package.
type result struct {
	testID
	Outcome outcome
	Seconds float64
	// Reason explains a failure other than a failed assertion, or a skip that the summary lists.
	Reason string `json:",omitempty"`
	// Messages are the headlines of a failed test's output.
	Messages string `json:",omitempty"`
}

// maxHeadlines is how many messages of a failed test the summary repeats.
const maxHeadlines = 25

var headline = regexp.MustCompile(`(?m)^    \w+\.go:\d+: .{1,300}`)

// headlines returns the first lines of a test's last messages. In the test's own output, the logs of its lab bury them.
func headlines(output string) string {
	lines := headline.FindAllString(output, -1)
	last := lines[max(0, len(lines)-maxHeadlines):]
	return strings.Join(append(last, ""), "\n")
}

func (r result) failed() bool { return r.Outcome == failed }

func (r result) leftOut() bool { return r.Outcome == skipped && r.Reason != "" }

func (r result) line() string {
	text := fmt.Sprintf("%s %7.1fs  %s", strings.ToUpper(string(r.Outcome)), r.Seconds, r.testID)
	if r.Reason != "" {
		text += ": " + r.Reason
	}
	return text + "\n"
}

func appendResults(file string, results []result) error {
	f, err := os.OpenFile(file, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	encoder := json.NewEncoder(f)
	for _, r := range results {
		err = cmp.Or(err, encoder.Encode(r))
	}
	return errors.Join(err, f.Close())
}

func loadResults(file string) ([]result, error) {
	content, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var results []result
	for line := range bytes.Lines(content) {
		var r result
		if err := json.Unmarshal(line, &r); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, len(results)+1, err)
		}
		results = append(results, r)
	}
	return results, nil
}

// summarize prints the slowest tests, those left out, every failure and the totals. Subtests count as tests. A package
// counts as one failure if none of its tests explains why it failed.
func summarize(out io.Writer, results []result) error {
	var text, failures strings.Builder
	var tests []result
	count := map[outcome]int{}
	for _, r := range results {
		if r.Test == "" && r.Reason == "" {
			continue
		}
		count[r.Outcome]++
		if r.failed() {
			failures.WriteString(r.line() + r.Messages)
		}
		if r.Test != "" && r.Outcome != skipped && !strings.Contains(r.Test, "/") {
			tests = append(tests, r)
		}
	}
	slices.SortStableFunc(tests, func(a, b result) int { return cmp.Compare(b.Seconds, a.Seconds) })
	if len(tests) > 0 {
		text.WriteString("\nSlowest tests:\n")
	}
	for _, r := range tests[:min(slowest, len(tests))] {
		text.WriteString(r.line())
	}
	text.WriteString(listLeftOut(results))
	if count[failed] > 0 {
		text.WriteString("\nFailures:\n" + failures.String())
	} else if count[passed] == 0 {
		text.WriteString("\nThe run fails because no test ran.\n")
	}
	_, err := fmt.Fprintf(out, "%s\n%d passed, %d failed, %d skipped\n", text.String(), count[passed], count[failed], count[skipped])
	if count[failed] > 0 || count[passed] == 0 {
		return errFailed
	}
	return err
}
