package guardian

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/runstate"
)

func postpone(l *runstate.Lease) {
	l.KeepingUntil, l.StopAt, l.Stopping, l.Postponed = 1, runstate.BootTime()+time.Hour, true, true
}

func TestPostponedStopNeedsAnAgent(t *testing.T) {
	l := runstate.Lease{KeepingUntil: time.Second, StopAt: time.Minute, SelfFence: 4 * time.Second, Stopping: true, Postponed: true}
	if due := Due(l, 0, true); due != 61*time.Second {
		t.Errorf("with an agent, the guardian acts at %s", due)
	}
	if due := Due(l, 0, false); due != 2*time.Second {
		t.Errorf("without an agent, the guardian acts at %s", due)
	}
}

func TestFrozenGroupsDieWithTheAgent(t *testing.T) {
	b := newBed(t)
	b.write(postpone)
	b.guard()
	_ = b.agent.Process.Kill()
	b.untilStopped(runstate.BootTime())
}

// The self-fence timeout counts from when the guardian first missed the agent, not from the end of the blackout.
func TestStopOfOrphanedGroupsBeginsOnce(t *testing.T) {
	var g guardian
	for _, step := range []struct {
		now, want  time.Duration
		agentLives bool
	}{{2, 60, true}, {3, 3, false}, {4, 3, false}} {
		g.last = runstate.Lease{KeepingUntil: 1, StopAt: 60, Postponed: true}
		if g.limitPostponement(step.now, step.agentLives); g.last.StopBegins() != step.want {
			t.Errorf("%+v: the stop begins at %d", step, g.last.StopBegins())
		}
	}
}
