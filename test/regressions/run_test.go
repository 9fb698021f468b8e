package regressions

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testsupport/need"
)

// outcome is what has become of the named test in one run.
type outcome string

const (
	passed   outcome = "passed"
	failed   outcome = "failed"
	skipped  outcome = "was skipped"
	timedOut outcome = "timed out"
	// noResult covers a build failure, a test that does not exist, and a process that ended before the test did.
	noResult outcome = "had no result"
)

type result struct {
	outcome outcome
	output  string
}

var (
	errUnfitTest = errors.New("the test must pass without the patch")
	errNotCaught = errors.New("the test must fail with the patch")
)

// checker runs the tests that patches name.
type checker struct {
	// timeout limits each run of a test, without its build.
	timeout time.Duration
	// unpatched has a func() result for each target, because several patches can name the same test.
	unpatched sync.Map
}

// check returns nil if the patch's test catches its bug. It also returns the output of the last run.
func (c *checker) check(t *testing.T, p patch) (string, error) {
	overlay, err := p.writeOverlay(t.TempDir())
	if err != nil {
		return "", err
	}

	// A test that fails anyway would seem to catch every bug.
	once := sync.OnceValue(func() result { return c.run(t, p.target, "") })
	runUnpatched, _ := c.unpatched.LoadOrStore(p.target, once)
	if before := runUnpatched.(func() result)(); before.outcome != passed {
		return before.output, fmt.Errorf("%w, but %s %s", errUnfitTest, p.target.test, before.outcome)
	}

	after := c.run(t, p.target, overlay)
	if after.outcome != failed {
		return after.output, fmt.Errorf("%w, but %s %s", errNotCaught, p.target.test, after.outcome)
	}
	return after.output, nil
}

// run runs one test. The overlay may be empty.
func (c *checker) run(t *testing.T, tg target, overlay string) result {
	// With NoSkip, a test that lacks a requirement would fail instead of skip.
	env := slices.DeleteFunc(os.Environ(), func(variable string) bool { return variable == need.NoSkip })
	env = append(env, "QUORATE_VM="+filepath.Join(os.Getenv("QUORATE_BIN"), "vm")) // for tests that start their own guests
	if overlay != "" {
		// Unlike an argument, GOFLAGS also reaches the go commands that quorate-vm and the test itself start.
		env = append(env, fmt.Sprintf("GOFLAGS=%s '-overlay=%s'", os.Getenv("GOFLAGS"), overlay))
	}
	command := func(name string, args ...string) ([]byte, error) {
		cmd := exec.CommandContext(t.Context(), name, args...)
		cmd.Dir = root
		cmd.Env = env
		return cmd.CombinedOutput()
	}

	if tg.rebuildAgent {
		bin := t.TempDir()
		output, err := command("go", "build", agentTags, "-ldflags=-s -w", "-o", bin+"/quorate-agent", "./cmd/agent")
		if err != nil {
			return result{noResult, fmt.Sprintf("building the agent: %v\n%s", err, output)}
		}
		env = append(env, "QUORATE_BIN="+bin)
	}

	args := c.commandLine(tg)
	events, err := command(args[0], args[1:]...)
	r := parseEvents(events, tg.test)
	if err != nil {
		r.output += args[0] + ": " + err.Error()
	}
	return r
}

// agentTags are those of build_programs in hack/env.sh.
const agentTags = "-tags=grpcnotrace,gomailnotpl,quorateagent"

// commandLine returns a command that runs only the target, and prints the events of go test -json.
func (c *checker) commandLine(tg target) []string {
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(tg.test), "/", "$/^") + "$"
	timeout := c.timeout.String()

	if strings.HasPrefix(tg.test, "TestGuest") {
		vm := filepath.Join(os.Getenv("QUORATE_BIN"), "quorate-vm")
		return []string{vm, "test", "--json", "--limit", timeout, "--run", pattern, "./" + tg.dir}
	}
	return []string{"go", "test", "-json", "-count=1", "-vet=off", "-timeout", timeout, "-run", pattern, "./" + tg.dir}
}

// parseEvents finds the outcome of one test. The exit code of the command cannot tell a failed test from a failed build.
func parseEvents(events []byte, test string) result {
	outcomes := map[string]outcome{"pass": passed, "fail": failed, "skip": skipped}
	found := noResult

	var output strings.Builder
	for line := range bytes.Lines(events) {
		var event struct{ Action, Test, Output string }
		if json.Unmarshal(line, &event) != nil {
			output.Write(line)
			continue
		}
		output.WriteString(event.Output)
		if o, ends := outcomes[event.Action]; ends && event.Test == test {
			found = o
		}
	}

	if strings.Contains(output.String(), "panic: test timed out") {
		found = timedOut
	}
	return result{found, output.String()}
}
