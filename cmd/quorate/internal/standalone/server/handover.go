package server

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/tick"
)

const (
	// dataLock is held by the process that uses the data directory.
	dataLock = "data.lock"
	// groupLock is held by the group's process, also while it waits for dataLock.
	groupLock = "group.lock"
	// diskLock is held by the group's process if it was started for the data on a disk.
	diskLock = "disk.lock"
	// wantedLock is held by a command that waits for dataLock.
	wantedLock = "wanted.lock"
	// acceptLock is held by the command that accepts outdated data.
	acceptLock = "accept.lock"
)

var (
	// ErrRunning means that another process on this host runs the control plane.
	ErrRunning = errors.New("the control plane is already running on this host")

	errUpgraded   = errors.New("the package was replaced")
	errHandedOver = errors.New("the group has taken over")
)

func lock(ctx context.Context, name string) (unlock func(), err error) {
	if err := os.MkdirAll(RunDir, 0o700); err != nil {
		return nil, err
	}
	return durable.Lock(ctx, filepath.Join(RunDir, name))
}

func lockWithin(ctx context.Context, name string, timeout time.Duration) (unlock func(), err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	unlock, err = lock(ctx, name)
	if errors.Is(err, context.DeadlineExceeded) {
		return nil, ErrRunning
	}
	return unlock, err
}

// LockData keeps the group's process from using the data. It fails with ErrRunning if a process uses it for longer than timeout.
func LockData(ctx context.Context, timeout time.Duration) (unlock func(), err error) {
	done, err := lockWithin(ctx, wantedLock, timeout)
	if err != nil {
		return nil, err
	}
	defer done()
	return lockWithin(ctx, dataLock, timeout)
}

// Serve is the group's process. It runs until ctx ends, and restarts in place after an upgrade or a CA rotation.
func (s *Server) Serve(ctx context.Context) error {
	locks := []string{groupLock, dataLock}
	if s.OnDisk {
		locks = []string{diskLock, groupLock, dataLock}
	}
	for _, name := range locks {
		unlock, err := lock(ctx, name)
		if err != nil {
			return err
		}
		defer unlock()
	}
	running, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	s.restart = stop
	go stopWhen(running, 2*time.Second, replaced, func() { stop(errUpgraded) })
	err := s.run(running, func() {})
	switch {
	case errors.Is(err, errUpgraded), errors.Is(err, errRotated):
		return syscall.Exec(objects.Program, os.Args, os.Environ())
	case errors.Is(err, context.Cause(ctx)):
		return nil
	}
	return err
}

// StandIn runs the control plane outside its group, and returns when the agent has started the group's process. The caller must
// hold LockData, and release it afterwards.
func (s *Server) StandIn(ctx context.Context) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	// A process from before a rebuild would open the old data on the disk, so the agent must replace it first.
	takesOver := func() bool { return groupRuns() && (!s.Rebuilt || !held(diskLock)) }
	err := s.run(ctx, sync.OnceFunc(func() { go stopWhen(ctx, 500*time.Millisecond, takesOver, func() { stop(errHandedOver) }) }))
	if errors.Is(err, errHandedOver) {
		return nil
	}
	return err
}

// Wait returns when this host's API server is ready. It fails if the group's process exits first.
func Wait(ctx context.Context) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	go stopWhen(ctx, time.Second, func() bool { return !groupRuns() }, func() { stop(errors.New("the control plane is not running")) })
	return awaitReady(ctx)
}

func groupRuns() bool { return held(groupLock) }

func held(name string) bool {
	unlock, err := lockWithin(context.Background(), name, 0)
	if err == nil {
		unlock()
	}
	return errors.Is(err, ErrRunning)
}

// stopWhen calls stop when the condition has held at two polls in a row, so that whatever caused it can finish.
func stopWhen(ctx context.Context, interval time.Duration, condition func() bool, stop func()) {
	for before := false; tick.Sleep(ctx, interval) == nil; {
		now := condition()
		if before && now {
			stop()
			return
		}
		before = now
	}
}

func replaced() bool {
	running, runningErr := os.Stat("/proc/self/exe")
	installed, installedErr := os.Stat(objects.Program)
	return runningErr == nil && installedErr == nil && !os.SameFile(running, installed)
}
