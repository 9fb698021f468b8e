// Package diskhealth probes a directory with small writes, to find a full, failing, slow or hung file system before the agent
// depends on it.
package diskhealth

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/reservedfile"
	"github.com/quorate/quorate/internal/tick"
)

// State is the health of a directory.
type State int

// The states of a directory.
const (
	Healthy State = iota
	// Slow means that consecutive probes took longer than SlowAfter.
	Slow
	// Full means that no file can be created, but reserved space can be overwritten.
	Full
	// Failing means that writes fail for another reason, or even in reserved space.
	Failing
	// Hung means that a probe has been pending for HungAfter.
	Hung
)

const (
	// SlowAfter is how long a healthy probe may take.
	SlowAfter = 400 * time.Millisecond
	// HungAfter is how long a probe may be pending.
	HungAfter = 5 * time.Second

	interval = 3 * time.Second
	// slowFor is how long probes must be slow without exception, so that one burst of I/O raises no alarm.
	slowFor = 6 * time.Second
	// probeSize is too large to be stored in an inode.
	probeSize = 4096
)

// Monitor holds the outcome of the probes of one directory. It is safe for concurrent use.
type Monitor struct {
	probe func() (State, error)
	// OnProbed, if set before Run, is called whenever a probe has returned.
	OnProbed func()

	mu    sync.Mutex
	state State
	err   error
	// pendingSince is when the pending probe began, slowSince when the first of the consecutive slow ones did.
	pendingSince, slowSince time.Time
}

// New returns a monitor that probes in this process. Use it only for a directory in memory.
func New(dir string) *Monitor { return &Monitor{probe: func() (State, error) { return probe(dir) }} }

// Run probes until ctx ends. It does not return while a probe hangs, so do not wait for it.
func (m *Monitor) Run(ctx context.Context) {
	for ctx.Err() == nil {
		m.mu.Lock()
		m.pendingSince = time.Now()
		m.mu.Unlock()
		m.record(m.probe())
		if m.OnProbed != nil {
			m.OnProbed()
		}
		_ = tick.Sleep(ctx, interval) // the loop checks ctx
	}
}

func (m *Monitor) record(state State, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch took := time.Since(m.pendingSince); {
	case took >= HungAfter:
		state = Hung // until a probe ends in time, so that a very slow disk does not alternate between two states
	case took < SlowAfter:
		m.slowSince = time.Time{}
	case m.slowSince.IsZero():
		m.slowSince = m.pendingSince
	case time.Since(m.slowSince) >= slowFor:
		state = max(state, Slow)
	}
	m.state, m.err, m.pendingSince = state, err, time.Time{}
}

// State returns the directory's health, with the cause if it is Full or Failing.
func (m *Monitor) State() (State, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.pendingSince.IsZero() && time.Since(m.pendingSince) >= HungAfter {
		return Hung, nil
	}
	return m.state, m.err
}

// probe creates and removes a file. If there is no space for that, it tries a write in reserved space.
func probe(dir string) (State, error) {
	reserved := filepath.Join(dir, ".probe-reserved")
	err := create(filepath.Join(dir, ".probe"))
	switch {
	case err == nil:
		if _, err := os.Stat(reserved); err != nil {
			_ = reservedfile.Write(reserved, []byte("{}")) // the next probe tries again
		}
		return Healthy, nil
	case (errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT)) && reservedfile.WriteSync(reserved, []byte("{}")) == nil:
		return Full, err
	}
	return Failing, err
}

func create(path string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	if _, err = f.Write(make([]byte, probeSize)); err == nil {
		err = f.Sync()
	}
	// RemoveAll accepts a missing file: the previous agent's last probe may have removed it.
	return errors.Join(err, f.Close(), os.RemoveAll(path))
}
