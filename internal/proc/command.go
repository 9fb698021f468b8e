package proc

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/pkg/cgroup"
)

// busyRetries and busyPause wait for a program that is rewriting the executable, such as a package manager.
const busyRetries, busyPause = 10, 20 * time.Millisecond

// Command describes a process. Every process leads a session of its own and has the ordinary OOM score, not the agent's.
type Command struct {
	// Path is the program. A name without a slash is looked up in this process's PATH.
	Path string
	// Args does not include the program.
	Args []string
	// Env is added to this process's environment and LC_ALL=C. With CleanEnv it is the whole environment.
	Env      []string
	CleanEnv bool
	// Dir is the working directory. The default is /, which keeps no file system busy.
	Dir string
	// Stdin is the whole standard input.
	Stdin []byte
	// Stdout and Stderr receive the output; nil discards it. An *os.File is passed to the process, so its children can keep it.
	// Only Run accepts other writers. If both are the same writer, it receives the output in order.
	Stdout, Stderr io.Writer
	// ExtraFiles become the descriptors from 3 on.
	ExtraFiles []*os.File
	// Piped, if set, receives what a tool writes to a pipe at the next descriptor. Only Run accepts it.
	Piped io.Writer
	// Held are kept open by a Job's own process until the tool has exited, as the descriptors after ExtraFiles. The tool does not get them.
	Held []*os.File
	// Cgroup must exist. The process is created in it, or in the caller's if it is nil.
	Cgroup *cgroup.Cgroup
	// Credential is the user to run as; nil keeps the caller's.
	Credential *syscall.Credential
	// OnStart, if not nil, is called with the id of the session's leader once it exists.
	OnStart func(pid int)
	// SurvivesCaller lets a tool go on when this process dies. Only a Job can be found again afterwards.
	SurvivesCaller bool
}

// Start starts a server that outlives the agent. The caller must wait for the process, for example with pidfd.Reap.
func Start(c Command) (*os.Process, error) {
	cmd, err := c.start(&syscall.SysProcAttr{})
	if err != nil {
		return nil, err
	}
	return cmd.Process, nil
}

// start creates the process. It adds the session, the user and the cgroup to attr.
func (c *Command) start(attr *syscall.SysProcAttr) (*exec.Cmd, error) {
	path := c.Path
	if !strings.Contains(path, "/") {
		var err error
		if path, err = exec.LookPath(path); err != nil {
			return nil, err
		}
	}
	attr.Setsid = true
	attr.Credential = c.Credential
	if c.Cgroup != nil {
		dir, err := c.Cgroup.Open()
		if err != nil {
			return nil, err
		}
		defer dir.Close()
		attr.UseCgroupFD = true
		attr.CgroupFD = int(dir.Fd())
	}
	for attempt := 0; ; attempt++ {
		cmd := &exec.Cmd{
			Path: path, Args: append([]string{c.Path}, c.Args...), Env: c.environment(), Dir: cmp.Or(c.Dir, "/"),
			Stdout: c.Stdout, Stderr: c.Stderr, ExtraFiles: c.ExtraFiles, SysProcAttr: attr, WaitDelay: lateOutput,
		}
		if c.Stdin != nil {
			cmd.Stdin = bytes.NewReader(c.Stdin)
		}
		err := cmd.Start()
		if err == nil {
			// A process that has already exited needs no score.
			_ = os.WriteFile(fmt.Sprintf("/proc/%d/oom_score_adj", cmd.Process.Pid), []byte("0"), 0)
			if c.OnStart != nil {
				c.OnStart(cmd.Process.Pid)
			}
			return cmd, nil
		}
		if !errors.Is(err, syscall.ETXTBSY) || attempt == busyRetries {
			return nil, err
		}
		time.Sleep(busyPause)
	}
}

func (c *Command) environment() []string {
	if c.CleanEnv {
		return append([]string{}, c.Env...) // nil would inherit
	}
	return slices.Concat(os.Environ(), []string{"LC_ALL=C"}, c.Env)
}
