package journal

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/membership"
)

// When all disks recover at once, the other members may still be in a write as slow as this member's last slow one.
func TestRecoveredMemberWaitsForSlowWritesOfOthers(t *testing.T) {
	const slowWrite = 20 * time.Second

	c := newCluster(t)
	c.pass(2 * time.Second)
	member := c.nodes[1]

	var patience time.Duration
	member.cfg.OnWait = func(source string, w membership.Wait) {
		if source == "journal" {
			patience = w.Patience
		}
	}

	member.loop.slowest.note(slowWrite, c.clock.Now())
	member.reportWait(t.Context(), member.Snapshot())
	if patience < slowWrite {
		t.Errorf("just after a write of %s, the member waits %s for the others", slowWrite, patience)
	}

	c.clock.Advance(slowWritesAwaited * slowWrite)
	member.reportWait(t.Context(), member.Snapshot())
	if patience >= slowWrite {
		t.Errorf("long after the slow write, the member still waits %s", patience)
	}
}
