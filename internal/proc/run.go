package proc

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"runtime"
	"strings"
	"syscall"

	"github.com/quorate/quorate/internal/outside"
)

// ExitError means that a program ran and did not succeed.
type ExitError struct {
	// Code is the exit status, or -1 if Signal ended the process.
	Code   int
	Signal syscall.Signal
}

func (e *ExitError) Error() string {
	if e.Code < 0 {
		return "signal: " + e.Signal.String()
	}
	return fmt.Sprintf("exit status %d", e.Code)
}

// ExitCode returns the exit status that an error of Run stands for, and false if the program did not exit by itself.
func ExitCode(err error) (int, bool) {
	if exit, ok := errors.AsType[*ExitError](err); ok {
		return exit.Code, exit.Code >= 0
	}
	if err != nil {
		return -1, false
	}
	return 0, true
}

// Run runs a tool and waits for it. The tool dies with this process, and its process group is killed when ctx ends; the error then
// wraps the context's cause. Run never abandons a tool: it returns only after the exit, even if the tool hangs in the kernel.
// Children that keep the output open do not delay it.
func Run(ctx context.Context, c Command) error {
	if ctx.Err() != nil {
		return fmt.Errorf("not started: %w", context.Cause(ctx))
	}
	// A real tool writes to c.Stdout itself. A model of the tool returns what it prints.
	printed, err := outside.Do(ctx, c.call(), func() (string, error) { return "", run(ctx, c) })
	if printed != "" && c.Stdout != nil {
		_, _ = io.WriteString(c.Stdout, printed)
	}
	return err
}

func (c *Command) call() outside.Call {
	return outside.Call{Kind: outside.Command, Name: c.Path, Args: c.Args, Input: *c}
}

func run(ctx context.Context, c Command) error {
	finishOutput, err := c.pipeOutput()
	defer finishOutput()
	if err != nil {
		return err
	}
	// Linux sends the death signal when the starting thread ends, and Go may end any unlocked thread (go.dev/issue/27505).
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	attr := &syscall.SysProcAttr{}
	if !c.SurvivesCaller {
		attr.Pdeathsig = syscall.SIGKILL
	}
	cmd, err := c.start(attr)
	if err != nil {
		return err
	}
	stop := context.AfterFunc(ctx, func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) })
	err = cmd.Wait()
	cancelled := !stop()
	exit, failed := errors.AsType[*exec.ExitError](err)
	switch {
	case failed && cancelled:
		return fmt.Errorf("killed: %w", context.Cause(ctx))
	case failed:
		status, _ := exit.Sys().(syscall.WaitStatus)
		return &ExitError{Code: status.ExitStatus(), Signal: status.Signal()}
	case errors.Is(err, exec.ErrWaitDelay): // a child keeps the standard input open
		return nil
	}
	return err
}

// Output runs a tool like Run and returns its standard output. An error shows the command line and the end of what the tool
// printed, so neither may contain a secret.
func Output(ctx context.Context, c Command) (string, error) {
	var stdout, stderr Buffer
	c.Stdout, c.Stderr = &stdout, &stderr
	err := Run(ctx, c)
	if err == nil {
		return stdout.String(), nil
	}
	err = fmt.Errorf("%s: %w", strings.Join(append([]string{c.Path}, c.Args...), " "), err)
	for _, printed := range []*Buffer{&stderr, &stdout} {
		if text := Summary(printed.String()); text != "" {
			return stdout.String(), fmt.Errorf("%w: %s", err, text)
		}
	}
	return stdout.String(), err
}
