package postgresql

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/pidfd"
)

// strayShown is how long the status reports a server that the agent has stopped.
const strayShown = 10 * time.Minute

// strayMemory is the last server that ran outside Quorate's control.
type strayMemory struct {
	message string
	at      time.Time
}

func (i *instance) noteStray(message string) {
	if message != i.stray.message || time.Since(i.stray.at) > strayShown {
		i.inst.Log.Info("Stopping a stray server", "resource", i.inst.Resource.String(), "reason", message)
	}
	i.stray = strayMemory{message: message, at: time.Now()}
}

func (i *instance) reportStray() {
	if time.Since(i.stray.at) < strayShown {
		i.note(v1alpha1.ProblemStrayCopyStopped, i.stray.message)
	}
}

// usesData reports whether the process is a server on the data directory. After a power cut, the PID in the lock file may belong to
// any other process.
func (s *server) usesData(pid int) bool {
	cwd, _ := os.Readlink(filepath.Join("/proc", strconv.Itoa(pid), "cwd"))
	program, _ := os.Readlink(filepath.Join("/proc", strconv.Itoa(pid), "exe"))
	return cwd == s.spec.DataDirectory && slices.Contains([]string{"postgres", "postgres (deleted)"}, filepath.Base(program))
}

// checkUnused fails if a server that Quorate has not started uses the data directory.
func (s *server) checkUnused() error {
	if pid := s.recordedPID(); s.usesData(pid) {
		return fmt.Errorf("another PostgreSQL server (PID %d) uses %s: stop it, and keep it from starting at boot", pid, s.spec.DataDirectory)
	}
	return nil
}

// stopStray shuts down a server that someone else has started on data that Quorate manages. It fails while that server runs.
// noteUnmanagedRun keeps what the server has written. Without a primary, the server may be the only one that clients have, and
// checkUnused only reports it.
func (i *instance) stopStray(ctx context.Context) error {
	if i.goal.Primary == "" {
		return nil
	}
	pid := i.recordedPID()
	stray, err := pidfd.Open(pid)
	if err != nil {
		return nil // no such process; the start checks again
	}
	defer stray.Close()
	// The agent's own server may be starting, and not have its socket yet.
	if ours, _ := cgroupOf(i.inst, serverCgroup).Has(pid); ours || !i.usesData(pid) {
		return nil
	}
	i.noteStray(fmt.Sprintf("a server (PID %d) was started on %s outside Quorate's control, and has been shut down: "+
		"put the resource in maintenance before you start one by hand", pid, i.spec.DataDirectory))
	_ = stray.Signal(unix.SIGINT) // fails only if it has exited
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	if stray.Wait(ctx) != nil {
		return fmt.Errorf("waiting for another PostgreSQL server (PID %d) on %s to shut down", pid, i.spec.DataDirectory)
	}
	return nil
}
