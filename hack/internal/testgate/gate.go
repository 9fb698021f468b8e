package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// event is a line of go test -json.
type event struct {
	testID
	Action, Output, FailedBuild string
	Elapsed                     float64
}

// gate turns the events of one command into results.
type gate struct {
	out     io.Writer
	skips   skipRules
	verbose bool
	// filtered means that the user selected tests, so that only the run as a whole must contain one.
	filtered bool
	// running has the output of the tests and packages that have no result yet.
	running map[testID]*strings.Builder
	results []result
	// text is the command's output apart from its events.
	text strings.Builder
}

func (g *gate) print(text string) { _, _ = io.WriteString(g.out, text) }

func (g *gate) has(match func(result) bool) bool { return slices.ContainsFunc(g.results, match) }

// read handles events until the input ends. Other lines are passed through.
func (g *gate) read(from io.Reader) error {
	lines := bufio.NewReader(from)
	for {
		line, err := lines.ReadBytes('\n')
		var e event
		if json.Unmarshal(line, &e) == nil && e.Action != "" {
			g.handle(e)
		} else {
			g.print(string(line))
			g.text.Write(line)
		}
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

func (g *gate) handle(e event) {
	switch e.Action {
	case "build-output":
		g.print(e.Output)
	case "start", "run":
		g.running[e.testID] = &strings.Builder{}
	case "output":
		if g.verbose {
			g.print(e.Output)
		}
		if g.running[e.testID] == nil { // output after a test's result belongs to its package
			e.Test = ""
		}
		if g.running[e.testID] == nil {
			g.running[e.testID] = &strings.Builder{}
		}
		g.running[e.testID].WriteString(e.Output)
	case string(passed), string(failed), string(skipped):
		r, output := result{testID: e.testID, Outcome: outcome(e.Action), Seconds: e.Elapsed}, g.take(e.testID)
		if e.Test == "" {
			g.endPackage(r, output, e.FailedBuild != "")
			return
		}
		if r.Outcome == skipped {
			r = g.skips.judge(r, lastMessage(output))
		}
		g.record(r, output)
	}
}

// take removes a test or package from those that are running, and returns its output.
func (g *gate) take(id testID) string {
	output := g.running[id]
	if output == nil {
		return ""
	}
	delete(g.running, id)
	return output.String()
}

func (g *gate) endPackage(r result, output string, unbuilt bool) {
	g.abandon(func(id testID) bool { return id.Package == r.Package })
	ran := g.has(func(t result) bool { return t.Package == r.Package })
	switch {
	case r.Outcome == skipped: // no test files
		return
	case unbuilt:
		r.Reason = "does not build"
	case g.has(func(t result) bool { return t.Package == r.Package && t.failed() }):
		r.Outcome = failed
	case r.failed():
		r.Reason = "failed outside of a test"
	case !ran && wholeSkip(output) != "":
		r = g.skips.judge(r, wholeSkip(output))
	case !ran && !strings.Contains(output, "no tests to run"):
		r.Outcome, r.Reason = failed, "exited without running its tests"
	}
	g.record(r, output)
}

// abandon fails the matching tests and packages that have started and have no result.
func (g *gate) abandon(match func(testID) bool) {
	for _, id := range slices.SortedFunc(maps.Keys(g.running), func(a, b testID) int { return strings.Compare(a.String(), b.String()) }) {
		if match(id) {
			g.record(result{testID: id, Outcome: failed, Reason: "did not finish: timed out or crashed"}, g.take(id))
		}
	}
}

func (g *gate) record(r result, output string) {
	if r.failed() {
		r.Messages = headlines(output)
	}
	g.results = append(g.results, r)
	if r.failed() && !g.verbose {
		g.print(output)
	}
	if r.failed() || r.Test == "" {
		g.print(r.line())
	}
}

// finish records what went wrong with the command as a whole. exit is the command's error.
func (g *gate) finish(command string, exit error, required []string) {
	g.abandon(func(testID) bool { return true })
	fail := func(reason string) {
		g.record(result{testID: testID{Package: fmt.Sprintf("%.100s", command)}, Outcome: failed, Reason: reason}, "")
	}
	switch {
	case g.has(result.failed):
	case exit != nil:
		fail(exit.Error())
	case g.filtered, g.has(result.leftOut):
	case !g.has(func(r result) bool { return r.Test != "" && r.Outcome == passed }):
		fail("no test ran")
	}
	for _, name := range required {
		ran := g.has(func(r result) bool { return r.Test == name && r.Outcome != skipped })
		leftOut := g.has(func(r result) bool { return r.leftOut() && (r.Test == name || r.Test == "") })
		if !ran && !leftOut {
			fail("required test " + name + " did not run")
		}
	}
}
