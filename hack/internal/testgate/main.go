// Command testgate runs a test command and decides whether it passed. It never retries. See docs/development/testing.md.
//
//	testgate -results FILE [flags] -- COMMAND...   run a command that prints go test -json events, and record its results
//	testgate -results FILE                         summarize all recorded results
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"
)

// errFailed means that the reasons have been printed already.
var errFailed = errors.New("tests failed")

func main() {
	if err := run(os.Args[1:], os.Stdout); err != nil {
		if !errors.Is(err, errFailed) {
			fmt.Fprintln(os.Stderr, "testgate:", err)
		}
		os.Exit(1)
	}
}

func run(args []string, out io.Writer) error {
	flags := flag.NewFlagSet("testgate", flag.ContinueOnError)
	file := flags.String("results", "", "file that collects the results of all commands")
	skips := flags.String("skips", os.DevNull, "file with the expected skips")
	require := flags.String("require", "", "names of tests that must pass, separated by white space")
	check := flags.String("check", "", "count the command as one test of this name; it need not print events")
	failure := flags.String("fail", "", "record a failure of the whole run, with this reason")
	filtered := flags.Bool("filtered", false, "the user selected tests, so this command may run none")
	verbose := flags.Bool("v", false, "print the output of passing tests too")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if *file == "" {
		return errors.New("flag -results is required")
	}
	if *failure != "" {
		return appendResults(*file, []result{{testID: testID{Package: "run"}, Outcome: failed, Reason: *failure}})
	}
	if flags.NArg() == 0 {
		results, err := loadResults(*file)
		if err != nil {
			return err
		}
		return summarize(out, results)
	}
	rules, err := loadSkipRules(*skips, os.Getenv("QUORATE_TEST_FULL") != "", os.Getenv("QUORATE_TEST_PARTIAL") != "")
	if err != nil {
		return err
	}
	g := &gate{out: out, skips: rules, verbose: *verbose, filtered: *filtered, running: map[testID]*strings.Builder{}}
	began := time.Now()
	err = g.execute(flags.Args())
	if *check != "" && err == nil {
		r := result{testID: testID{"check", *check}, Outcome: passed, Seconds: time.Since(began).Seconds()}
		if reason := wholeSkip(g.text.String()); reason != "" {
			r = rules.judge(r, reason)
		}
		g.record(r, "")
	}
	g.finish(strings.Join(flags.Args(), " "), err, strings.Fields(*require))
	if err := appendResults(*file, g.results); err != nil {
		return err
	}
	if g.has(result.failed) {
		return errFailed
	}
	return nil
}

// execute feeds the command's standard output to the gate.
func (g *gate) execute(command []string) error {
	cmd := exec.CommandContext(context.Background(), command[0], command[1:]...)
	cmd.Stderr = os.Stderr
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	return errors.Join(g.read(events), cmd.Wait())
}
