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
			attempts bool
		}{
			{"no guardian", 0, 0, true},
			{"a slow start", guardianCheck, 1, false},
			{"an exit during the start", guardianCheck, 0, true},
			{"a start that hangs", startLimit, 1, true},
		} {
			time.Sleep(step.after)
			sv.children.Store(step.children)
			if attempted := sv.startMissing() != nil; attempted != step.attempts {
				t.Errorf("%s: attempted a start: %v", step.name, attempted)
			}
		}
	})
}
