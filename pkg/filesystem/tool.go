package filesystem

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/internal/tick"
)

const (
	// reportInterval is how often a program at work is looked at.
	reportInterval = 500 * time.Millisecond
	// exitWait is how long a cancelled program may take to exit. After that, Jobs.Kill has to wait for it.
	exitWait = time.Second
)

// run runs a program on the device, and returns its exit status and what it has printed. As long as it reads or writes, progress is
// reported: a check of a large disk may take hours, and one that hangs on a dead one ends with the resource's pendingTimeout.
func (j Jobs) run(ctx context.Context, name string, command []string, device string, report func(string, ...any)) (code int, said string, err error) {
	job := j.job(name)
	cmd := proc.Command{Path: command[0], Args: slices.Concat(command[1:], []string{device})}
	if job.Dir != "" && !job.Started() {
		// A loop device detaches itself at its last close, and its number may then go to another disk. The tools close and reopen
		// their device, so the job must hold it.
		held, err := os.Open(device)
		if err != nil {
			return 0, "", err
		}
		defer held.Close()
		cmd.Held = []*os.File{held}
	}
	onStart, stop := watchWork(ctx, filepath.Base(command[0]), report)
	defer stop()
	cmd.OnStart = onStart
	said, err = job.Run(ctx, cmd)
	if proc.Detached(ctx) {
		return 0, "", proc.ErrDetached
	}
	limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), exitWait)
	defer cancel()
	if job.Kill(limited) != nil {
		_ = job.Forget()
	}
	if j.OnOutput != nil {
		j.OnOutput(strings.Join(command, " ")+" "+device, said)
	}
	switch code, exited := proc.ExitCode(err); {
	case exited:
		return code, said, nil
	case ctx.Err() != nil:
		return 0, "", fmt.Errorf("the command was stopped: %w", ctx.Err())
	case said == "":
		return 0, "", err
	}
	return 0, "", fmt.Errorf("%w: %s", err, lastLine(said))
}

// watchWork reports while the process that is passed to onStart reads and writes, until stop is called.
func watchWork(ctx context.Context, name string, report func(string, ...any)) (onStart func(pid int), stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	onStart = func(pid int) {
		watching.Go(func() {
			var before uint64
			for tick.Sleep(ctx, reportInterval) == nil {
				if now := transferredWithChildren(pid); now > before { // 0 once the process has exited
					before = now
					report("%s is running: %d MiB read and written so far", name, now>>20)
				}
			}
		})
	}
	return onStart, func() {
		cancel()
		watching.Wait()
	}
}

// transferredWithChildren includes a job's tool, which is a child of the job's process.
func transferredWithChildren(pid int) uint64 {
	sum := transferred(pid)
	children, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", pid))
	for field := range strings.FieldsSeq(string(children)) {
		if child, err := strconv.Atoi(field); err == nil {
			sum += transferred(child)
		}
	}
	return sum
}

// transferred is how much a process has read and written, in bytes; see proc_pid_io(5).
func transferred(pid int) uint64 {
	raw, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "io"))
	if err != nil {
		return 0
	}
	var sum uint64
	for line := range strings.Lines(string(raw)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		if name != "rchar" && name != "wchar" {
			continue
		}
		if n, err := strconv.ParseUint(value, 10, 64); err == nil {
			sum += n
		}
	}
	return sum
}
