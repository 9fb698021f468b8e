package scripted

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/pidfd"
)

// Watch runs check whenever a main process in the cgroup exits, and sends the first error. It closes the channel when ctx ends, or
// when there is no process to watch.
func Watch(ctx context.Context, cg *cgroup.Cgroup, check func(context.Context) error) <-chan error {
	failed := make(chan error, 1)
	watch, stop := context.WithCancel(ctx)
	// They are found before this returns: of a process that ends right afterwards only its children would be found.
	ends, err := mains(watch, cg)
	go func() {
		defer close(failed)
		defer func() { stop() }()
		for err == nil { // else there is nothing to watch: the polls see the rest
			var ended int
			select {
			case ended = <-ends:
			case <-ctx.Done():
				return
			}
			stop()
			reaped(ctx, ended)
			if err := check(ctx); err != nil && ctx.Err() == nil {
				failed <- fmt.Errorf("process %d exited: %w", ended, err)
				return
			}
			watch, stop = context.WithCancel(ctx)
			ends, err = mains(watch, cg)
		}
	}()
	return failed
}

// reapTime is how long the host's init may take to put an ended process away.
const reapTime = 2 * time.Second

// reaped waits until an ended process is no longer in the process table: agents look there with signal 0, for which it is still running.
func reaped(ctx context.Context, pid int) {
	ctx, cancel := context.WithTimeout(ctx, reapTime)
	defer cancel()
	for unix.Kill(pid, 0) == nil {
		if tick.Sleep(ctx, 5*time.Millisecond) != nil {
			return
		}
	}
}

var errNothing = errors.New("the resource has no long-running process")

// mains tells the end of each of the main processes, those whose parent is not in the cgroup itself, until ctx ends.
func mains(ctx context.Context, cg *cgroup.Cgroup) (<-chan int, error) {
	pids, err := cg.Processes()
	if err != nil {
		return nil, err
	}
	in := make(map[int]bool, len(pids))
	for _, pid := range pids {
		in[pid] = true
	}
	ends, watched := make(chan int, len(pids)), 0
	for _, pid := range pids {
		parent, err := pidfd.Parent(pid)
		if err != nil || in[parent] {
			continue
		}
		p, err := pidfd.Open(pid)
		if err != nil {
			continue // it has just ended; if it mattered, the agent says so at the next poll
		}
		err = p.Follow(ctx, func(ended bool) {
			if ended {
				ends <- p.PID
			}
		})
		if err != nil {
			p.Close()
			return nil, err
		}
		watched++
	}
	if watched == 0 {
		return nil, errNothing
	}
	return ends, nil
}
