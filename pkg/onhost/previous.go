package onhost

import (
	"crypto/sha256"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/cgroup"
)

// agent is a program with its command line.
type agent struct {
	program *os.File
	argv    []string
}

// runningAgent returns the agent that an earlier pod or the boot unit has started, or nil. Only root can add a process
// to the control group, so no other user can have a program of theirs run in its place.
func runningAgent(group string) *agent {
	pids, _ := cgroup.At(filepath.Join(cgroup.Top(), group)).Processes() // without the list, there is no way back
	for _, pid := range pids {
		line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		// The agent's own children start in the group too, some of them as other users.
		if !strings.HasPrefix(string(line), agentName+"\x00run\x00") || !strings.Contains(string(status), "\nUid:\t0\t0\t") {
			continue
		}
		if program, err := os.Open(fmt.Sprintf("/proc/%d/exe", pid)); err == nil {
			return &agent{program, strings.Split(strings.TrimSuffix(string(line), "\x00"), "\x00")}
		}
	}
	return nil
}

func (a *agent) close() {
	if a != nil {
		_ = a.program.Close()
	}
}

func (a *agent) equals(other *agent) bool {
	return slices.Equal(a.argv, other.argv) && digest(a.program) == digest(other.program)
}

func digest(program *os.File) string {
	sum := sha256.New()
	if _, err := io.Copy(sum, io.NewSectionReader(program, 0, math.MaxInt64)); err != nil {
		return err.Error()
	}
	return string(sum.Sum(nil))
}

// checkSamePlaces refuses a successor that would not find the running agent, its identity or its resources.
func checkSamePlaces(running, next []string) error {
	for _, flag := range []string{"--run-dir", "--state-dir", "--cgroup-root"} {
		if flagValue(running, flag) != flagValue(next, flag) {
			return fmt.Errorf("%s differs from that of the running agent: undo the change, "+
				"or drain the host and stop its agent first", flag)
		}
	}
	return nil
}

func flagValue(argv []string, flag string) (value string) {
	for i, argument := range argv {
		if rest, found := strings.CutPrefix(argument, flag+"="); found {
			value = rest
		} else if argument == flag && i+1 < len(argv) {
			value = argv[i+1]
		}
	}
	return value
}

// sameProcessImage is quicker than equals. Each pod loads its program into a file of its own.
func (a *agent) sameProcessImage(other *agent) bool {
	one, _ := a.program.Stat()
	two, _ := other.program.Stat()
	return os.SameFile(one, two)
}
