package process

import (
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

func TestSlowGuardianIsNotStartedTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// Without its directory, every attempt fails before it creates a process.
		sv := NewSupervisor(SupervisorConfig{RunDir: filepath.Join(t.TempDir(), "missing")})
		for _, step := range []struct {
			name     string
			after    time.Duration
			children int32
			watchdog time.Duration
			attempts bool
		}{
			{"no guardian", 0, 0, 0, true},
			{"a slow start", guardianCheck, 1, 0, false},
			{"an exit during the start", guardianCheck, 0, 0, true},
			{"a start that hangs", startLimit, 1, 0, true},
			{"a slow start under a watchdog", guardianCheck, 1, 2 * time.Second, false},
			{"a start that hangs under a watchdog", 2 * guardianCheck, 1, 2 * time.Second, true},
		} {
			sv.watchdogTimeout = step.watchdog
			time.Sleep(step.after)
			sv.children.Store(step.children)
			if attempted := sv.startMissing() != nil; attempted != step.attempts {
				t.Errorf("%s: attempted a start: %v", step.name, attempted)
			}
		}
	})
}
