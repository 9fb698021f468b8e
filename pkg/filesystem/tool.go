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
)

// reportInterval is how often a program at work is looked at.
const reportInterval = 500 * time.Millisecond

// run runs a program on the device, and returns its exit status and what it has printed. As long as it reads or writes, progress is
// reported: a check of a large disk may take hours, and one that hangs on a dead one ends with the resource's pendingTimeout.
func run(ctx context.Context, command []string, device string, report func(string, ...any)) (code int, said string, err error) {
	watch, stop := context.WithCancel(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer stop()
	said, err = proc.Job{}.Run(ctx, proc.Command{
		Path: command[0], Args: slices.Concat(command[1:], []string{device}),
		OnStart: func(pid int) { watching.Go(func() { watchWork(watch, pid, filepath.Base(command[0]), report) }) },
	})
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

// watchWork reports while the process reads and writes.
func watchWork(ctx context.Context, pid int, name string, report func(string, ...any)) {
	tick := time.NewTicker(reportInterval)
	defer tick.Stop()
	var before uint64
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if now := transferred(pid); now > before { // 0 once the process has exited
			before = now
			report("%s is running: %d MiB read and written so far", name, now>>20)
		}
	}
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
