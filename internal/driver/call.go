package driver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/proc"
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
	// replyInterval is how often the reply of a running driver is read.
	replyInterval = 20 * time.Millisecond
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
	// JobDir, together with Cgroup, lets the call outlive this process as a proc.Job. If that job has been started, Run waits for it.
	JobDir string
	// WithoutNetwork runs the driver in an empty network namespace.
	WithoutNetwork bool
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
	defer c.cleanUp(ctx)
	replies, err := c.prepare()
	if err != nil {
		return Reply{}, fmt.Errorf("%s %w: %w", c, ErrNotRun, err)
	}
	defer replies.Close()
	reply, err := c.await(ctx, replies)
	if errors.Is(err, ErrNotRun) {
		return Reply{}, fmt.Errorf("%s %w", c, err)
	}
	if err != nil {
		return Reply{}, fmt.Errorf("%s: %w", c, err)
	}
	if c.Cgroup != nil && c.Action != Online && c.OnLeftovers != nil {
		if pids, _ := c.Cgroup.Processes(); len(pids) > 0 {
			c.OnLeftovers(pids)
		}
	}
	return reply, nil
}

// leftRunning reports whether the next agent continues the call.
func (c *Call) leftRunning(ctx context.Context) bool {
	return proc.Detached(ctx) && proc.Job{Dir: c.JobDir}.Started()
}

func (c *Call) cleanUp(ctx context.Context) {
	if c.Cgroup != nil && c.Action != Online && !c.leftRunning(ctx) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), killTimeout)
		defer cancel()
		_ = c.Cgroup.Kill(ctx) // the caller kills the parent cgroup when the resource stops, and reports what is left then
	}
}

// prepare creates the cgroup, and the file for the reply. A pipe would not do, because the reply must outlive the agent.
func (c *Call) prepare() (*replyFile, error) {
	if c.Cgroup != nil {
		if err := c.Cgroup.Create(); err != nil {
			return nil, err
		}
	}
	if c.JobDir != "" {
		job := proc.Job{Dir: c.JobDir, Cgroup: c.Cgroup}
		if replies, err := openReplyFile(job); err == nil || job.Started() { // a full run directory must not prevent a stop
			return replies, err
		}
	}
	return newReplyFile()
}

// execute runs the driver's process, and returns nil or a *proc.ExitError if it has ended by itself.
func (c *Call) execute(ctx context.Context, replies *replyFile, onStart func(pid int)) error {
	cmd := proc.Command{
		Path: c.Path, Args: []string{string(c.Action)}, Env: c.environment(), CleanEnv: true,
		Cgroup: c.Cgroup, OnStart: onStart,
	}
	// Each write to /dev/fd/3 truncates a file. That loses only progress messages of a job, but would lose lines of a description.
	if replies.job.Dir != "" {
		cmd.ExtraFiles = []*os.File{replies.File}
	} else {
		cmd.Piped = replies.File
	}
	if c.Output != nil {
		cmd.Stdout, cmd.Stderr = c.Output, c.Output
	}
	var err error
	switch {
	case replies.job.Dir != "":
		_, err = replies.job.Run(ctx, cmd)
	case c.WithoutNetwork:
		err = proc.WithoutNetwork(func() error { return proc.Run(ctx, cmd) })
	default:
		err = proc.Run(ctx, cmd)
	}
	if _, ran := errors.AsType[*proc.ExitError](err); ran || err == nil || ctx.Err() != nil {
		return err
	}
	if _, missing := os.Stat(c.Path); missing == nil && errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ENOEXEC) {
		err = fmt.Errorf("%w: a script must begin with #! and an installed interpreter, and have Unix line ends", err)
	}
	return fmt.Errorf("%w: %w", ErrNotRun, err)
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

// launch runs the driver in the background. stop ends it, unless the next agent continues the call. With children, it also kills
// the process group of a driver that has exited.
func (c *Call) launch(ctx context.Context, replies *replyFile) (exited <-chan error, stop func(children bool)) {
	running, cancel := context.WithCancelCause(ctx)
	var group atomic.Int64
	exit, done := make(chan error, 1), make(chan struct{})
	go func() {
		defer close(done)
		exit <- c.execute(running, replies, func(pid int) { group.Store(int64(pid)) })
	}()
	return exit, func(children bool) {
		cancel(context.Cause(ctx)) // a detachment must not turn into a plain cancellation
		select {
		case <-done:
		case <-time.After(killTimeout):
		}
		if pid := int(group.Load()); pid != 0 && children && !c.leftRunning(ctx) {
			_ = unix.Kill(-pid, unix.SIGKILL)
		}
	}
}

// await runs the driver, passes progress on and enforces the timeout. It ends the driver at the first invalid line of its reply.
func (c *Call) await(ctx context.Context, replies *replyFile) (reply Reply, err error) {
	exited, stop := c.launch(ctx, replies)
	defer func() { stop(err != nil || c.Cgroup == nil) }()
	poll := time.NewTicker(replyInterval)
	defer poll.Stop()
	for lastProgress := time.Now(); ; {
		select {
		case exit := <-exited:
			if ctx.Err() == nil {
				return c.conclude(replies, exit)
			}
		case <-ctx.Done():
			return Reply{}, fmt.Errorf("it was killed before it finished: %w", context.Cause(ctx))
		case <-poll.C:
		}
		message, progressed, err := replies.poll(c.parser(), min(progressInterval, c.Timeout/4))
		switch {
		case err != nil:
			return Reply{}, err
		case progressed:
			lastProgress = time.Now()
			if c.OnProgress != nil {
				c.OnProgress(message)
			}
		case !c.CallerEnforcesTimeout && time.Since(lastProgress) >= c.Timeout:
			return Reply{}, fmt.Errorf("it did not finish within %s, and was killed", c.Timeout)
		}
	}
}

func (c *Call) parser() *parser {
	return &parser{action: c.Action, conceal: func(s string) string { return strings.TrimSuffix(ocf.Conceal(s+"\n", c.Secrets), "\n") }}
}

// conclude reads the reply of a driver that has exited, or could not be run.
func (c *Call) conclude(replies *replyFile, exit error) (Reply, error) {
	if errors.Is(exit, ErrNotRun) {
		return Reply{}, exit
	}
	switch reply, err := c.parser().parse(replies.reader()); {
	case err != nil:
		return Reply{}, err
	case reply.Result == "":
		return Reply{}, fmt.Errorf("it ended (%w) without writing a result, such as ok, to file descriptor 3", cmp.Or[error](exit, &proc.ExitError{}))
	case reply.Result == OK && exit != nil:
		return Reply{}, fmt.Errorf("it replied ok, but ended with %w", exit)
	default:
		return reply, nil
	}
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
