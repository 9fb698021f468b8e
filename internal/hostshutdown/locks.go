package hostshutdown

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/durable"
)

const (
	requestFile = "shutdown-request.lock"
	inhibitFile = "shutdown-inhibit.lock"
)

// Request asks the agent to stop its groups, leave the cluster and exit. Keep the result open until the agent has exited.
func Request(runDir string) (io.Closer, error) { return hold(filepath.Join(runDir, requestFile)) }

// Requested reports whether a process holds a Request.
func Requested(runDir string) bool { return held(filepath.Join(runDir, requestFile)) }

// Inhibit makes requesters wait until the result is closed.
func Inhibit(runDir string) (io.Closer, error) {
	lock, err := hold(filepath.Join(runDir, inhibitFile))
	// Create the request's file now: at shutdown the run directory may have no inode left. Request reports a failure.
	_ = os.WriteFile(filepath.Join(runDir, requestFile), nil, 0o600)
	return lock, err
}

// Inhibited reports whether an agent holds Inhibit.
func Inhibited(runDir string) bool { return held(filepath.Join(runDir, inhibitFile)) }

func hold(path string) (io.Closer, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, fmt.Errorf("creating the run directory: %w", err)
	}
	f, err := os.OpenFile(path, os.O_RDONLY|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("opening the shutdown lock: %w", err)
	}
	for {
		err := unix.Flock(int(f.Fd()), unix.LOCK_SH)
		if err == nil {
			return durable.KeepLocked(f, unix.LOCK_SH), nil
		}
		if !errors.Is(err, unix.EINTR) {
			return nil, errors.Join(fmt.Errorf("locking %s: %w", path, err), f.Close())
		}
	}
}

func held(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	err = unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	// Closing is not enough: a child between fork and exec would keep the lock, and the next probe would take it for a holder.
	_ = unix.Flock(int(f.Fd()), unix.LOCK_UN)
	return errors.Is(err, unix.EWOULDBLOCK)
}
