//go:build unix

package durable

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/tick"
)

// lockPoll is the interval between attempts. A blocking flock cannot be cancelled.
const lockPoll = 5 * time.Millisecond

// Lock takes an exclusive lock on a file, which it creates if necessary. The lock excludes other goroutines and other processes,
// and the kernel releases it if the process dies. Lock waits until ctx ends, but always makes one attempt.
func Lock(ctx context.Context, path string) (unlock func(), err error) {
	return openAndLock(ctx, path, os.O_RDWR|os.O_CREATE)
}

// LockDir is Lock for a directory, which must exist.
func LockDir(ctx context.Context, path string) (unlock func(), err error) {
	return openAndLock(ctx, path, os.O_RDONLY|syscall.O_DIRECTORY)
}

func openAndLock(ctx context.Context, path string, flags int) (unlock func(), err error) {
	f, err := os.OpenFile(path, flags, 0o600)
	if err != nil {
		return nil, err
	}
	if err := LockOpen(ctx, f); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return func() {
		// A child that is between fork and exec has a copy of the descriptor, so closing it would not be enough.
		_ = syscall.Flock(int(f.Fd()), syscall.LOCK_UN)
		_ = f.Close()
	}, nil
}

// LockOpen is Lock for an open file. The lock lasts until every copy of the descriptor is closed. If another holder outlasts ctx,
// the error wraps ctx.Err().
func LockOpen(ctx context.Context, f *os.File) error {
	for {
		err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if err == nil {
			return nil
		}
		if errors.Is(err, syscall.EWOULDBLOCK) || errors.Is(err, syscall.EINTR) {
			err = tick.Sleep(ctx, lockPoll)
		}
		if err != nil {
			return fmt.Errorf("locking %s: %w", f.Name(), err)
		}
	}
}
