package main

import (
	"bufio"
	"encoding/json"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Outcomes. The first three are actions of go test -json.
const (
	passed    = "pass"
	failed    = "fail"
	skipped   = "skip"
	explained = "explained"
)

var (
	wholeSkip = regexp.MustCompile(`(?m)^SKIP: (.*)$`)
	logLine   = regexp.MustCompile(`(?m)^\s+\S+\.go:\d+: (.*)$`)
	headline  = regexp.MustCompile(`(?m)^    \w+\.go:\d+: .{1,300}\n`)
)

// result is the outcome of a test or subtest, or of a package if Test is empty.
type result struct {
	Package, Test, Outcome string
	Seconds                float64
	// Reason is the message of a skip, or explains a failure other than a failed assertion.
	Reason string `json:",omitempty"`
	// Messages are the first lines of a failed test's last messages. In its own output, the logs of its lab bury them.
	Messages string `json:",omitempty"`
}

func (r result) failed() bool { return r.Outcome == failed }

// packageRun collects the events of one package.
type packageRun struct {
	results []result
	// running holds the output of the tests that have no result yet. The package's own output has the empty name.
	running map[string][]byte
	// end is the package's last action.
	end string
}

// readEvents sorts the output of go test -json by package. Other lines belong to the package with the empty name.
// It copies all text to log, and the output of failed tests to failures.
func readEvents(from io.Reader, log, failures io.Writer) map[string]*packageRun {
	runs := map[string]*packageRun{}
	lines := bufio.NewReader(from)
	for {
		line, err := lines.ReadBytes('\n')
		if len(line) == 0 && err != nil {
			return runs
		}
		var event struct {
			Package, Test, Action, Output string
			Elapsed                       float64
		}
		if json.Unmarshal(line, &event) != nil || event.Action == "" {
			event.Output = string(line)
		}
		_, _ = io.WriteString(log, event.Output)

		name := strings.TrimSuffix(strings.TrimPrefix(event.Package, module), " (guest)")
		if runs[name] == nil {
			runs[name] = &packageRun{running: map[string][]byte{}}
		}
		res := result{Package: name, Test: event.Test, Outcome: event.Action, Seconds: event.Elapsed}
		runs[name].handle(res, event.Output, failures)
	}
}

func (p *packageRun) handle(res result, output string, failures io.Writer) {
	_, running := p.running[res.Test]
	ends := slices.Contains([]string{passed, failed, skipped}, res.Outcome)
	switch {
	case res.Outcome == "run":
		p.running[res.Test] = nil
	case ends && res.Test == "":
		p.end = res.Outcome
	case ends:
		p.finish(res, failures)
	case running:
		p.running[res.Test] = append(p.running[res.Test], output...)
	default:
		p.running[""] = append(p.running[""], output...)
	}
}

func (p *packageRun) finish(res result, failures io.Writer) {
	output := string(p.running[res.Test])
	delete(p.running, res.Test)

	if messages := logLine.FindAllStringSubmatch(output, -1); res.Outcome == skipped && len(messages) > 0 {
		res.Reason = messages[len(messages)-1][1]
	}
	if res.failed() {
		lines := headline.FindAllString(output, -1)
		res.Messages = strings.Join(lines[max(0, len(lines)-25):], "")
		_, _ = io.WriteString(failures, output)
	}
	p.results = append(p.results, res)
}

// conclude returns the results of a package that was asked to run these tests. A test gets no result if the failure
// of another test kept it from starting.
func (p *packageRun) conclude(u *unit, asked []string, failures io.Writer) []result {
	// An interrupted package keeps its failures. It has earned no pass, because its clean-up could still have failed.
	if p.end == "" {
		return slices.DeleteFunc(p.results, func(r result) bool { return !r.failed() })
	}

	for _, test := range slices.Sorted(maps.Keys(p.running)) {
		if test != "" {
			p.finish(result{Package: u.pkg, Test: test, Outcome: failed, Reason: "did not finish: timed out or crashed"}, failures)
		}
	}
	output := string(p.running[""])
	if slices.ContainsFunc(p.results, result.failed) {
		_, _ = io.WriteString(failures, output)
		return p.results
	}

	if p.end != passed {
		_, _ = io.WriteString(failures, output)
		p.results = nil // a failed set-up or clean-up voids every pass
	}
	for _, test := range asked {
		if res, needed := p.verdictWithoutResult(u, test, output); needed {
			p.results = append(p.results, res)
		}
	}
	return p.results
}

// verdictWithoutResult judges a test that did not report the result that its row asks for.
func (p *packageRun) verdictWithoutResult(u *unit, test, output string) (result, bool) {
	res := result{Package: u.pkg, Test: test, Outcome: failed}
	own := slices.IndexFunc(p.results, func(r result) bool { return r.Test == test })
	hasSubtests := slices.ContainsFunc(p.results, func(r result) bool {
		return within(r.Test, test) && strings.Count(r.Test, "/") >= strings.Count(u.subtests, "/")
	})

	switch skip := wholeSkip.FindStringSubmatch(output); {
	case p.end != passed:
		res.Reason = "the build, the command, or the package's set-up or clean-up failed"
	case own < 0 && skip != nil:
		res.Outcome, res.Reason = skipped, skip[1]
	case u.pkg == "":
		res.Outcome = passed
	case own < 0:
		res.Reason = "did not run"
	case !hasSubtests && p.results[own].Outcome == passed:
		res.Reason = "has no subtest that matches " + u.subtests
	default:
		return res, false
	}
	return res, true
}
