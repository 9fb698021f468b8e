package proc

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/pidfd"
)

const (
	jobFormat = 1
	// jobOutput is how much a job keeps of each end of its output, in bytes. The rest is freed every trimInterval.
	jobOutput    = 64 << 10
	trimInterval = 250 * time.Millisecond
)

// Job is a run of a tool that outlives the agent. The next agent finds it by Dir, and gets its result, also if it ended in between.
//
// The caller's duties:
//   - The resource's Terminate calls Kill. Nothing else ends a job whose agent is gone.
//   - The result stays recorded until Forget or Kill. Call one of them once it has been used, and before a run that must be a new one.
//   - After an error for which Detached(ctx) is true, clean nothing up.
//
// The zero Job runs a tool like the function Run.
type Job struct {
	// Dir is the job's key, below the run directory. It holds the record and the output.
	Dir string
	// Cgroup holds the tool and its children, so that they are outside the agent's systemd unit. It is created if it is missing.
	Cgroup *cgroup.Cgroup
}

// jobRecord is the first line of a job's record. The supervisor appends the exit status as the second.
type jobRecord struct {
	PID       int    `json:"pid"`
	StartTime uint64 `json:"startTime"`
	// OutputOffset is the size that the caller's own output file had at the start.
	OutputOffset int64 `json:"outputOffset,omitempty"`
}

func (j Job) recordPath() string { return filepath.Join(j.Dir, "record") }
func (j Job) outputPath() string { return filepath.Join(j.Dir, "output") }

// read returns the record, and the exit status or -1.
func (j Job) read() (r jobRecord, status int, err error) {
	if j.Dir == "" {
		return r, -1, os.ErrNotExist
	}
	raw, err := os.ReadFile(j.recordPath())
	if err != nil {
		return r, -1, err
	}
	first, second, _ := bytes.Cut(raw, []byte("\n"))
	if err := fileformat.Unmarshal(first, jobFormat, &r); err != nil {
		return r, -1, err
	}
	if n, err := strconv.Atoi(string(bytes.TrimSpace(second))); err == nil {
		return r, n, nil
	}
	return r, -1, nil
}

// Started reports whether the tool is running, or has a recorded result.
func (j Job) Started() bool {
	_, _, err := j.read()
	return err == nil
}

// OutputOffset returns where the output of a started job begins in the file that the caller gave it as Stdout.
func (j Job) OutputOffset() int64 {
	r, _, _ := j.read()
	return r.OutputOffset
}

// Run starts the tool, unless the job has been started, and waits for it. The errors are those of the function Run. If ctx ends with
// ErrDetached, the tool goes on. Any other end of ctx kills its process group.
//
// c.Cgroup is replaced with the job's. If c.Stdout is nil, the job records both streams and returns them; otherwise both must be
// files. If the run directory is full, the tool still runs, but dies with the agent: that must not prevent a stop.
func (j Job) Run(ctx context.Context, c Command) (output string, err error) {
	return outside.Do(ctx, c.call(), func() (string, error) { return j.run(ctx, c) })
}

func (j Job) run(ctx context.Context, c Command) (string, error) {
	if j.Started() {
		err := j.Wait(ctx, c.OnStart)
		return j.Output(), err
	}
	if j.Cgroup != nil {
		c.Cgroup = j.Cgroup
		if err := j.Cgroup.Create(); err != nil {
			return "", err
		}
	}
	if _, err := exec.LookPath(c.Path); err != nil {
		return "", err
	}
	cmd, err := j.start(ctx, c)
	if errors.Is(err, errNotRecorded) {
		return runUnrecorded(ctx, c)
	}
	if err != nil {
		return "", err
	}
	exited := make(chan error, 1)
	go func() {
		_ = cmd.Wait()
		exited <- j.result(cmd.Process.Pid, cmd.ProcessState.ExitCode())
	}()
	err = j.await(ctx, cmd.Process.Pid, exited)
	return j.Output(), err
}

func runUnrecorded(ctx context.Context, c Command) (string, error) {
	var output Buffer
	if c.Stdout == nil {
		c.Stdout, c.Stderr = &output, &output
	}
	err := Run(ctx, c)
	return output.String(), err
}

var errNotRecorded = errors.New("the job cannot be recorded")

// start creates the supervisor, records it, and then lets it run the tool.
func (j Job) start(ctx context.Context, c Command) (*exec.Cmd, error) {
	const create = os.O_WRONLY | os.O_CREATE | os.O_TRUNC | os.O_APPEND
	if j.Dir == "" || os.MkdirAll(j.Dir, 0o700) != nil {
		return nil, errNotRecorded
	}
	record, err := os.OpenFile(j.recordPath(), create, 0o600)
	if err != nil {
		return nil, errNotRecorded
	}
	defer record.Close()
	if c.Stdout == nil {
		output, err := os.OpenFile(j.outputPath(), create, 0o600)
		if err != nil {
			return nil, errNotRecorded
		}
		defer output.Close()
		c.Stdout, c.Stderr = output, output
	}
	gate, opener, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer gate.Close()
	defer opener.Close()
	c = supervised(c, gate, record)
	cmd, err := c.start(&syscall.SysProcAttr{})
	if err != nil {
		return nil, err
	}
	// ctx is checked when the supervisor is already in the cgroup. So a Kill that follows a cancellation either finds it there, or
	// the gate never opens.
	if err = writeRecord(record, cmd); err == nil && ctx.Err() != nil {
		err = fmt.Errorf("not started: %w", context.Cause(ctx))
	}
	if err == nil {
		_, err = opener.WriteString("\n")
	}
	if err != nil {
		_ = opener.Close()
		_ = cmd.Wait()
		_ = os.Remove(j.recordPath())
		return nil, err
	}
	return cmd, nil
}

func writeRecord(file *os.File, cmd *exec.Cmd) (err error) {
	r := jobRecord{PID: cmd.Process.Pid}
	if r.StartTime, err = pidfd.StartTime(r.PID); err != nil {
		return err
	}
	if output, isFile := cmd.Stdout.(*os.File); isFile {
		r.OutputOffset, _ = output.Seek(0, io.SeekEnd)
	}
	line, err := fileformat.Marshal(jobFormat, r)
	if err != nil {
		return err
	}
	if _, err := file.Write(append(bytes.TrimSpace(line), '\n')); err != nil {
		return errNotRecorded
	}
	return nil
}

// Wait is Run for a job that has been started. onStart is as in Command.
func (j Job) Wait(ctx context.Context, onStart func(pid int)) error {
	r, _, err := j.read()
	if err != nil {
		return fmt.Errorf("reading the record of the job in %s: %w", j.Dir, err)
	}
	p, err := pidfd.Open(r.PID)
	if err != nil && r.running() {
		return err
	}
	if err == nil {
		defer p.Close()
	}
	if err != nil || p.StartTime != r.StartTime {
		return j.result(0, -1)
	}
	if onStart != nil {
		onStart(r.PID)
	}
	exited := make(chan error, 1)
	go func() {
		if p.Wait(context.WithoutCancel(ctx)) == nil { // Close ends the wait after a detachment
			exited <- j.result(r.PID, -1)
		}
	}()
	return j.await(ctx, r.PID, exited)
}

func (r jobRecord) running() bool {
	started, err := pidfd.StartTime(r.PID)
	return err == nil && started == r.StartTime
}

// result is the outcome of a job whose supervisor has exited. pid is the supervisor's id if it has exited just now, and status is
// its exit status if this process is its parent; otherwise they are 0 and -1.
func (j Job) result(pid, status int) error {
	if status < 0 {
		_, status, _ = j.read()
	}
	if status >= 0 {
		return ShellExit(status)
	}
	if pid > 0 { // the supervisor was killed, and the tool must not go on alone
		_ = syscall.Kill(-pid, syscall.SIGKILL)
	}
	return &ExitError{Code: -1, Signal: syscall.SIGKILL}
}

func (j Job) await(ctx context.Context, pid int, exited <-chan error) error {
	trim := time.NewTicker(trimInterval)
	defer trim.Stop()
	for {
		select {
		case err := <-exited:
			return err
		case <-trim.C:
			j.trimOutput()
		case <-ctx.Done():
			if Detached(ctx) {
				return fmt.Errorf("left running: %w", ErrDetached)
			}
			_ = syscall.Kill(-pid, syscall.SIGKILL)
			<-exited //nolint:errcheck // the kill is the result
			return fmt.Errorf("killed: %w", context.Cause(ctx))
		}
	}
}

// trimOutput frees the middle of a long output. The run directory is in memory, and the check of a damaged disk may print gigabytes.
func (j Job) trimOutput() {
	file, err := os.OpenFile(j.outputPath(), os.O_WRONLY, 0)
	if err != nil {
		return
	}
	defer file.Close()
	if size, _ := file.Seek(0, io.SeekEnd); size > 2*jobOutput {
		_ = unix.Fallocate(int(file.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, jobOutput, size-2*jobOutput)
	}
}

// Output returns what the job has recorded so far, without the middle if it is long.
func (j Job) Output() string {
	if j.Dir == "" {
		return ""
	}
	file, err := os.Open(j.outputPath())
	if err != nil {
		return ""
	}
	defer file.Close()
	part := func(from, length int64) string {
		raw, _ := io.ReadAll(io.NewSectionReader(file, from, length))
		return string(raw)
	}
	size, _ := file.Seek(0, io.SeekEnd)
	if size <= 2*jobOutput {
		return part(0, size)
	}
	return part(0, jobOutput) + "\n...\n" + part(size-jobOutput, jobOutput)
}

// Kill kills all processes in the job's cgroup, waits for their exit, and removes the cgroup and the record. It needs no record, and
// works in any process.
func (j Job) Kill(ctx context.Context) error {
	if j.Cgroup != nil {
		if err := j.Cgroup.Kill(ctx); err != nil {
			return err
		}
	}
	return j.Forget()
}

// Forget removes the record of a job that has ended. Processes that the tool has left in the cgroup keep running.
func (j Job) Forget() error { return os.RemoveAll(j.Dir) }
