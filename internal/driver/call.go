package driver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/ocf"
)

const (
	// DescribeTimeout bounds Describe and Validate.
	DescribeTimeout = 10 * time.Second
	// progressInterval is the minimum time between two progress messages that are passed on.
	progressInterval = 250 * time.Millisecond
	// killTimeout is how long killed processes may take to exit. One that waits for a disk in the kernel is left behind.
	killTimeout = 2 * time.Second
	// busyRetries and busyPause wait for a program that is rewriting the driver's file.
	busyRetries, busyPause = 10, 20 * time.Millisecond
)

// ErrNotRun means that the driver's process could not be created, so the call says nothing about the resource.
var ErrNotRun = errors.New("could not be run")

// Call is one run of a driver.
type Call struct {
	Path   string
	Action Action
	// Parameters and Secrets are passed alike. Errors and replies never show the values of Secrets, but Output may.
	Parameters, Secrets map[string]string
	// Env is added to the environment, as NAME=value.
	Env []string
	// Timeout is the longest time without a result or a progress message.
	Timeout time.Duration
	// CallerEnforcesTimeout passes Timeout to the driver, but leaves it to the context to end the call.
	CallerEnforcesTimeout bool
	// Cgroup is created for the driver and its children. Unless the action is Online, they are killed and the cgroup is removed
	// when the driver exits. If it is nil, only the driver's process group is killed.
	Cgroup *cgroup.Cgroup
	// Output receives standard output and standard error; nil discards them.
	Output *os.File
	// OnProgress receives progress messages, and OnLeftovers the ids of the children that are killed. Both may be nil.
	OnProgress  func(string)
	OnLeftovers func([]int)
}

func (c *Call) String() string { return fmt.Sprintf("driver %s %s", filepath.Base(c.Path), c.Action) }

// Err returns the error that a reply to the call stands for, or nil if its result is OK.
func (c *Call) Err(r Reply) error {
	switch r.Result {
	case OK:
		return nil
	case Stopped:
		return errors.New(strings.TrimSuffix(fmt.Sprintf("%s reports that the resource is stopped: %s", c, r.Message), ": "))
	default:
		return fmt.Errorf("%s failed: %s", c, cmp.Or(r.Message, "it gave no reason"))
	}
}

// Run runs the driver and waits for it. An error means that there is no valid reply; the result Failed is not an error.
func (c *Call) Run(ctx context.Context) (Reply, error) {
	if ctx.Err() != nil { // a late health check must not recreate the cgroup of a stopped resource
		return Reply{}, fmt.Errorf("%s was cancelled: %w", c, context.Cause(ctx))
	}
	defer c.cleanUp(context.WithoutCancel(ctx))
	cmd, pipe, err := c.start()
	if err != nil {
		return Reply{}, fmt.Errorf("%s %w: %w", c, ErrNotRun, err)
	}
	defer func() { _ = pipe.Close() }()
	// The agent is exempt from the OOM killer, and the driver must not inherit that.
	_ = os.WriteFile(fmt.Sprintf("/proc/%d/oom_score_adj", cmd.Process.Pid), []byte("0"), 0)
	progress, done := make(chan string, 1), make(chan outcome, 1)
	go func() { done <- c.collect(cmd, pipe, progress) }()
	out := c.await(ctx, done, progress)
	if out.err != nil || c.Cgroup == nil {
		_ = unix.Kill(-cmd.Process.Pid, unix.SIGKILL)
	}
	if out.err != nil {
		return Reply{}, fmt.Errorf("%s: %w", c, out.err)
	}
	if c.Cgroup != nil && c.Action != Online && c.OnLeftovers != nil {
		if pids, _ := c.Cgroup.Processes(); len(pids) > 0 {
			c.OnLeftovers(pids)
		}
	}
	return out.reply, nil
}

func (c *Call) cleanUp(ctx context.Context) {
	if c.Cgroup != nil && c.Action != Online {
		ctx, cancel := context.WithTimeout(ctx, killTimeout)
		defer cancel()
		_ = c.Cgroup.Kill(ctx) // the caller kills the parent cgroup when the resource stops, and reports what is left then
	}
}

// start creates the driver's process, and returns the pipe with its reply.
func (c *Call) start() (*exec.Cmd, *os.File, error) {
	attr := &syscall.SysProcAttr{Setsid: true}
	if c.Cgroup != nil {
		if err := c.Cgroup.Create(); err != nil {
			return nil, nil, err
		}
		dir, err := c.Cgroup.Open()
		if err != nil {
			return nil, nil, err
		}
		defer func() { _ = dir.Close() }()
		attr.UseCgroupFD, attr.CgroupFD = true, int(dir.Fd())
	}
	r, w, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = w.Close() }()
	for attempt := 0; ; attempt++ {
		cmd := &exec.Cmd{Path: c.Path, Args: []string{c.Path, string(c.Action)}, Env: c.environment(), Dir: "/", ExtraFiles: []*os.File{w}, SysProcAttr: attr}
		if c.Output != nil {
			cmd.Stdout, cmd.Stderr = c.Output, c.Output
		}
		err := cmd.Start()
		if err == nil {
			return cmd, r, nil
		}
		if errors.Is(err, unix.ETXTBSY) && attempt < busyRetries {
			time.Sleep(busyPause)
			continue
		}
		_ = r.Close()
		if _, missing := os.Stat(c.Path); missing == nil && errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ENOEXEC) {
			err = fmt.Errorf("%w: a script must begin with #! and an installed interpreter, and have Unix line ends", err)
		}
		return nil, nil, err
	}
}

// environment inherits nothing from this process.
func (c *Call) environment() []string {
	env := append([]string{
		"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C", "HOME=/root", "QUORATE_PROTOCOL=" + Version,
		"QUORATE_TIMEOUT=" + strconv.FormatInt(max(1, int64(c.Timeout/time.Second)), 10),
	}, c.Env...)
	for _, parameters := range []map[string]string{c.Parameters, c.Secrets} {
		for _, name := range slices.Sorted(maps.Keys(parameters)) {
			env = append(env, "QUORATE_PARAM_"+name+"="+parameters[name])
		}
	}
	return env
}

type outcome struct {
	reply Reply
	err   error
}

// collect parses the reply. It returns at the first invalid line, or when the driver has exited. progress holds the latest message.
func (c *Call) collect(cmd *exec.Cmd, pipe *os.File, progress chan string) outcome {
	exited := make(chan error, 1)
	go func() {
		exited <- cmd.Wait()
		_ = pipe.SetReadDeadline(time.Now())
	}()
	p := parser{action: c.Action, onProgress: func(message string) {
		select {
		case <-progress:
		default:
		}
		progress <- message
	}}
	p.conceal = func(s string) string { return strings.TrimSuffix(ocf.Conceal(s+"\n", c.Secrets), "\n") }
	reply, err := p.parse(replyReader{pipe})
	if err != nil {
		return outcome{err: err}
	}
	switch err := <-exited; {
	case reply.Result == "":
		return outcome{err: fmt.Errorf("it ended (%s) without writing a result, such as ok, to file descriptor 3", cmd.ProcessState)}
	case reply.Result == OK && err != nil:
		return outcome{err: fmt.Errorf("it replied ok, but ended with %w", err)}
	}
	return outcome{reply: reply}
}

// await waits for the outcome, passes progress on and enforces the timeout.
func (c *Call) await(ctx context.Context, done <-chan outcome, progress <-chan string) outcome {
	timeout := time.NewTimer(c.Timeout)
	defer timeout.Stop()
	var pause <-chan time.Time
	for messages := progress; ; {
		select {
		case out := <-done:
			return out
		case message := <-messages:
			if c.OnProgress != nil {
				c.OnProgress(message)
			}
			timeout.Reset(c.Timeout)
			messages, pause = nil, time.After(min(progressInterval, c.Timeout/4))
		case <-pause:
			messages = progress
		case <-timeout.C:
			if !c.CallerEnforcesTimeout {
				return outcome{err: fmt.Errorf("it did not finish within %s, and was killed", c.Timeout)}
			}
		case <-ctx.Done():
			return outcome{err: fmt.Errorf("it was killed before it finished: %w", context.Cause(ctx))}
		}
	}
}

// replyReader ends when the driver has exited and the pipe is empty. It cannot wait for the end of the pipe, which a daemon may
// have inherited. An expired read deadline signals the exit.
type replyReader struct{ pipe *os.File }

func (r replyReader) Read(p []byte) (int, error) {
	n, err := r.pipe.Read(p)
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		return n, err
	}
	raw, err := r.pipe.SyscallConn()
	if err != nil {
		return 0, err
	}
	if err := raw.Control(func(fd uintptr) { n, _ = unix.Read(int(fd), p) }); err != nil { // the pipe is non-blocking
		return 0, err
	}
	if n <= 0 {
		return 0, io.EOF
	}
	return n, nil
}

// Inspect asks the driver for its description, compares the parameters with it, and has the driver validate them. The call's
// Secrets are passed with empty values. A *RefusedError means that the parameters, not the driver, are at fault.
func (c Call) Inspect(ctx context.Context) (Description, error) {
	parameters := map[string]string{}
	maps.Copy(parameters, c.Parameters)
	for name := range c.Secrets {
		parameters[name] = ""
	}
	c.Action, c.Parameters, c.Secrets, c.Timeout = Describe, nil, nil, cmp.Or(c.Timeout, DescribeTimeout)
	described, err := c.Run(ctx)
	if err != nil || described.Result != OK {
		return Description{}, cmp.Or(err, c.Err(described))
	}
	d := described.Description
	if err := d.CheckNames(slices.Sorted(maps.Keys(parameters))); err != nil {
		return d, &RefusedError{fmt.Errorf("driver %s: %w", filepath.Base(c.Path), err)}
	}
	c.Action, c.Parameters = Validate, parameters
	validated, err := c.Run(ctx)
	if err == nil && validated.Result != OK {
		err = &RefusedError{c.Err(validated)}
	}
	return d, err
}

// RefusedError means that a driver does not accept the parameters on this host.
type RefusedError struct{ error }
