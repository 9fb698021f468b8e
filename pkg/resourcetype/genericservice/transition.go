package genericservice

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/observation"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/systemd"
)

// packageLocks are the lock files of apt, dpkg and rpm.
var packageLocks = []string{"/var/lib/dpkg/lock-frontend", "/var/lib/dpkg/lock", "/var/lib/rpm/.rpm.lock", "/usr/lib/sysimage/rpm/.rpm.lock"}

// transitions remembers since when each online unit has been restarting or reloading.
type transitions struct {
	mu    sync.Mutex
	since map[string]time.Time
}

// age returns how long ago the unit's transition was first seen, which may be now.
func (t *transitions) age(unit string) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.since == nil {
		t.since = map[string]time.Time{}
	}
	if _, seen := t.since[unit]; !seen {
		t.since[unit] = time.Now()
	}
	return time.Since(t.since[unit])
}

func (t *transitions) end(unit string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.since, unit)
}

// settled reports whether the unit runs, and systemd is not changing that.
func settled(state systemd.State) bool { return state.Active == "active" }

// inTransition reports whether somebody is restarting or reloading the unit. Some packages stop their service before they replace
// its files, and start it afterwards.
func (s *subject) inTransition(state systemd.State) bool {
	switch {
	case settled(state):
		return false
	case serves(state) == nil, state.Job != 0:
		return true
	}
	return state.Active == "inactive" && slices.ContainsFunc(s.packageLocks, isLocked)
}

// isLocked reports whether another process has locked the file. It takes no lock itself.
func isLocked(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	lock := unix.Flock_t{Type: unix.F_RDLCK}
	return unix.FcntlFlock(f.Fd(), unix.F_OFD_GETLK, &lock) == nil && lock.Type != unix.F_UNLCK
}

// noteState remembers an answer of systemd for the checks that get none.
func (s *subject) noteState(state systemd.State) {
	s.silences.end(s.unit)
	if settled(state) && state.Sub != "exited" && state.Job == 0 {
		s.withProcesses.Store(s.unit, true)
	} else {
		s.withProcesses.Delete(s.unit)
	}
}

// judge returns nil if an online unit runs, or is in a transition that has not taken too long.
func (s *subject) judge(ctx context.Context, state systemd.State) error {
	if state.Active == "inactive" && !s.inTransition(state) {
		// A package manager may have started the unit and exited since the state was read.
		var err error
		if state, err = s.units.State(ctx, s.unit); err != nil {
			return observation.Unknown(err)
		}
	}
	s.noteState(state)
	if settled(state) {
		s.transitions.end(s.unit)
		return nil
	}
	if !s.inTransition(state) {
		return s.why(ctx, state)
	}
	pending := cmp.Or(s.inst.PendingTimeout, defaultTimeout)
	age := s.transitions.age(s.unit)
	if age <= pending {
		return nil
	}
	own, err := s.ownLimit(ctx, state)
	if err != nil {
		return observation.Unknown(err)
	}
	if age > own {
		return fmt.Errorf("%s is not running: it has been restarting or reloading for longer than pendingTimeout (%s), and is %s (%s)",
			s.unit, pending, state.Active, state.Sub)
	}
	return nil
}

// ownLimit is how long the unit's own timeouts let a job of systemd take. A timeout without end adds nothing, and an explicit
// pendingTimeout replaces them.
func (s *subject) ownLimit(ctx context.Context, state systemd.State) (time.Duration, error) {
	if s.spec.PendingTimeout != nil || !state.Runs() {
		return 0, nil
	}
	u, err := s.units.Unit(ctx, s.unit)
	switch {
	case err != nil:
		return 0, err
	case state.Active == "deactivating":
		return u.StopTimeout, nil
	}
	return u.StartTimeout, nil
}

// Restarting implements resourcetype.Restarter.
func (t *Type) Restarting(ctx context.Context, inst *resourcetype.Instance, since time.Time) bool {
	s, err := t.subject(inst)
	if err != nil {
		return false
	}
	return slices.ContainsFunc(s.monitored(), func(one *subject) bool { return one.restarting(ctx, since) })
}

func (s *subject) restarting(ctx context.Context, since time.Time) bool {
	u, err := s.units.Unit(ctx, s.unit)
	if err != nil {
		// A restart is possible, and gets its usual time. After that, the failed probe counts without systemd.
		return s.silences.age(s.unit) <= cmp.Or(s.inst.PendingTimeout, defaultTimeout)
	}
	var now unix.Timespec
	if !settled(u.State) || unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) != nil {
		return s.inTransition(u.State)
	}
	// systemd calls many units active before they accept connections.
	uptime := time.Duration(now.Nano()) - u.ActiveSince
	return uptime < time.Since(since)+warmUp
}

// warmUp is how long the probes of a unit may still fail after it has become active.
const warmUp = 10 * time.Second
