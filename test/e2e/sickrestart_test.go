package e2e

import (
	"context"
	"fmt"
	"os"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

// TestAgentRestartOnFrozenStateDisk: the old agent exits, the new one resumes, and the host's group keeps running. A planned
// shutdown completes too.
func TestAgentRestartOnFrozenStateDisk(t *testing.T) {
	if os.Getenv("QUORATE_TEST_FULL") == "" {
		t.Skip("long test: QUORATE_TEST_FULL=1 runs it")
	}
	smallDisks(t)
	ctx := begin(t)
	before := ask(t, ctx, news)
	// An agent with a pending write cannot exit (docs/concepts/host-faults.md). Earlier changes cause late writes: of the Secret cache
	// after up to 15 s, and of the copy of the objects when the manager has validated the cluster again.
	onSickHost(t, "sleep 17")
	must(t, observe.Wait(ctx, 2*recovery, "the copy of the objects is 35 s old", func(ctx context.Context) (bool, string, error) {
		out, err := theLab.Exec(ctx, sickHost, "find", "/var/lib/quorate/journal.gz", "-newermt", "35 seconds ago")
		return out == "", out, err
	}))
	onSickHost(t, "fsfreeze -f /tmp/state")
	t.Cleanup(func() {
		if t.Failed() {
			out, _ := theLab.Exec(ctx, sickHost, "ps", "-eLo", "pid,stat,rss,wchan:24,comm")
			t.Log(out)
		}
		onSickHost(t, "fsfreeze -u /tmp/state")
		awaitHostProblem(t, ctx, v1alpha1.ProblemStateNotWritable, false)
	})
	awaitHostProblem(t, ctx, v1alpha1.ProblemStateNotWritable, true)
	for _, signal := range []string{"TERM", "KILL"} {
		old, err := observe.AgentStatus(ctx, theLab, sickHost)
		must(t, err)
		onSickHost(t, fmt.Sprintf("kill -%s %d", signal, old.PID))
		must(t, observe.Wait(ctx, recovery, "a new agent after SIG"+signal, func(ctx context.Context) (bool, string, error) {
			s, err := observe.AgentStatus(ctx, theLab, sickHost)
			return err == nil && s.PID != old.PID && s.Acting, fmt.Sprint(err), nil
		}))
		// The new agent needs several leases to find the fault again.
		awaitHostProblem(t, ctx, v1alpha1.ProblemStateNotWritable, false)
		awaitHostProblem(t, ctx, v1alpha1.ProblemStateNotWritable, true)
		if after := ask(t, ctx, news); after.Host != before.Host || after.PID != before.PID {
			t.Fatalf("SIG%s restarted news: %+v, then %+v", signal, before, after)
		}
	}
	if out, err := theLab.Exec(ctx, sickHost, "timeout", "90", "quorate-agent", "shutdown"); err != nil {
		t.Fatalf("the shutdown did not complete: %v\n%s", err, out)
	}
	must(t, observe.Wait(ctx, recovery, "news answers", func(ctx context.Context) (bool, string, error) {
		out, err := theLab.Exec(ctx, lab.Client, "curl", "-fsS", "--max-time", "2", news.url)
		return err == nil, out, nil
	}))
	if after := ask(t, ctx, news); after.Host == before.Host {
		t.Errorf("news did not move: %+v", after)
	}
}
