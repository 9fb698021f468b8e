package e2e

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// TestAgentRestartOnFrozenStateDisk: the old agent exits, the new one resumes, and the host's group keeps running. A planned
// shutdown completes too.
func TestAgentRestartOnFrozenStateDisk(t *testing.T) {
	e2etest.Long(t)
	c := bed.Begin(t)
	c.Defer(func(c *e2etest.Test) { // only a reboot ends the shutdown
		c.PowerCut(sickHost)
		c.Rejoin(sickHost)
	})
	smallDisks(c)
	before := c.Ask(news)
	// An agent with a pending write cannot exit (docs/concepts/host-faults.md). Earlier changes cause late writes: of the Secret cache
	// at its next refresh, and of the copy of the objects when the manager has validated the cluster again.
	time.Sleep(timing.SecretRefresh + e2etest.Allowance)
	const lastCopy = timing.ValidationCalm + timing.ValidationSteady + timing.BackupRest + e2etest.Allowance
	ago := fmt.Sprintf("%.0f seconds ago", lastCopy.Seconds())
	c.Within(2*recovery).Await("the objects were last copied "+ago, func(ctx context.Context) (bool, string, error) {
		out, err := c.Exec(ctx, sickHost, "find", "/var/lib/quorate/journal.gz", "-newermt", ago)
		return out == "", out, err
	})
	onSickHost(c, "fsfreeze -f /tmp/state")
	c.Defer(func(c *e2etest.Test) {
		if t.Failed() {
			out, _ := c.Exec(c.Ctx, sickHost, "ps", "-eLo", "pid,stat,rss,wchan:24,comm")
			t.Log(out)
		}
		onSickHost(c, "fsfreeze -u /tmp/state")
		awaitHostProblem(c, v1alpha1.ProblemStateNotWritable, false)
	})
	awaitHostProblem(c, v1alpha1.ProblemStateNotWritable, true)
	for _, signal := range []string{"TERM", "KILL"} {
		old := c.Agent(sickHost)
		onSickHost(c, fmt.Sprintf("kill -%s %d", signal, old.PID))
		c.AwaitAgent(sickHost, "a new agent after SIG"+signal, func(s *nodeagent.LocalStatus) bool { return s.PID != old.PID && s.Acting })
		// The new agent needs several leases to find the fault again.
		awaitHostProblem(c, v1alpha1.ProblemStateNotWritable, false)
		awaitHostProblem(c, v1alpha1.ProblemStateNotWritable, true)
		if after := c.Ask(news); after.Host != before.Host || after.PID != before.PID {
			t.Fatalf("SIG%s restarted news: %+v, then %+v", signal, before, after)
		}
	}
	c.Host(sickHost).Exec("timeout", "90", "quorate-agent", "shutdown")
	c.Await("news answers", func(ctx context.Context) (bool, string, error) {
		out, err := c.Exec(ctx, lab.Client, "curl", "-fsS", "--max-time", "2", news.URL)
		return err == nil, out, nil
	})
	if after := c.Ask(news); after.Host == before.Host {
		t.Errorf("news did not move: %+v", after)
	}
}
