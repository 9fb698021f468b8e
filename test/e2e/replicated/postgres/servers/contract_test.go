package servers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql"
)

func (n *node) pid(script string) int {
	n.t.Helper()
	pid, err := strconv.Atoi(n.sh(script))
	must(n.t, err)
	return pid
}

func (n *node) postmaster() int { return n.pid(`head -1 "$data/postmaster.pid"`) }

func (n *node) auxiliary(kind string) int {
	return n.pid("for p in $(cat " + n.cgroups + "/postgresql-1/cgroup.procs); do if grep -qsa ': " + kind + "' /proc/$p/cmdline; then echo $p; fi; done")
}

func TestFrozenServersFailTheirChecks(t *testing.T) {
	a, b, c := newReplicated(t)
	c.exclusively(func() { c.set(func() { c.goal.Frozen = true }) })
	before := map[*node]int{}
	for _, n := range []*node{a, b, c} {
		before[n] = n.postmaster()
		must(t, syscall.Kill(before[n], syscall.SIGSTOP))
	}
	kind, inst, _ := a.call()
	if kind.LooksAlive(t.Context(), inst) == nil || kind.IsAlive(t.Context(), inst) == nil {
		t.Error("the frozen primary passes a check")
	}
	must(t, syscall.Kill(before[a], syscall.SIGCONT))
	if state := c.awaitReport("RefusingClients", "has not answered"); state.Ready || c.postmaster() != before[c] {
		t.Errorf("in maintenance, the frozen standby is ready or was restarted: %+v", state)
	}
	must(t, syscall.Kill(before[c], syscall.SIGCONT))
	c.await("ready", isReadyReplica)
	b.awaitShell(fmt.Sprintf("test ! -e /proc/%d", before[b]))
	a.insert("one")
	b.awaitRows("one")
}

func TestStopThatTimesOutKillsTheServer(t *testing.T) {
	_, b, _ := newReplicated(t)
	must(t, syscall.Kill(b.auxiliary("checkpointer"), syscall.SIGSTOP))
	pid := b.postmaster()
	b.exclusively(func() {
		b.off = true
		for _, cause := range []error{proc.ErrDetached, context.DeadlineExceeded} {
			must(t, syscall.Kill(pid, 0))
			ctx, cancel := context.WithTimeoutCause(t.Context(), time.Second, cause)
			kind, inst, goal := b.call()
			if kind.StopInstance(ctx, inst, goal) == nil {
				t.Error("the stop has succeeded")
			}
			cancel()
		}
	})
	b.awaitShell(fmt.Sprintf("test ! -e /proc/%d", pid))
}

// The standby's startup process is stopped, so its promotion has several segments of WAL to replay.
func TestRecoveryOutlastsTheAgentAndReportsOnlyProgress(t *testing.T) {
	a, b, c := newReplicated(t)
	pid, startup := b.postmaster(), b.auxiliary("startup")
	must(t, syscall.Kill(startup, syscall.SIGSTOP))
	a.exec("CREATE TABLE filler AS SELECT generate_series(1, 600000)")
	a.insert("one")
	a.crash()
	var reports atomic.Int32
	b.exclusively(func() {
		b.set(func() { b.goal.Promoted, b.goal.Primary, b.required = true, b.name, []string{c.name} })
		kind, inst, goal := b.call()
		inst.Progress = func(string) { reports.Add(1) }
		ctx, exit := context.WithCancelCause(t.Context())
		defer exit(nil)
		ended := make(chan error)
		go func() { ended <- kind.Promote(ctx, inst, goal) }()
		b.await("the first report", func(resourcetype.InstanceState) bool { return reports.Load() > 0 })
		time.Sleep(3 * time.Second)
		if reports.Load() != 1 {
			t.Errorf("a recovery that stands still has reported progress %d times", reports.Load())
		}
		for began := time.Now(); reports.Load() == 1 && time.Since(began) < patience; time.Sleep(1100 * time.Millisecond) {
			must(t, syscall.Kill(startup, syscall.SIGCONT))
			time.Sleep(10 * time.Millisecond)
			must(t, syscall.Kill(startup, syscall.SIGSTOP))
		}
		exit(proc.ErrDetached)
		if err := <-ended; !errors.Is(err, context.Canceled) || reports.Load() == 1 {
			t.Errorf("the promotion has ended with %v after %d reports", err, reports.Load())
		}
		inst.Resumed = true
		must(t, syscall.Kill(startup, syscall.SIGCONT))
		b.set(func() { b.kind = postgresql.New() })
		must(t, b.kind.Promote(t.Context(), inst, goal))
		must(t, b.kind.Online(t.Context(), inst))
	})
	b.awaitRows("one")
	if b.postmaster() != pid {
		t.Error("the server was restarted")
	}
}

func TestServerStartedByHandIsStoppedOutsideMaintenance(t *testing.T) {
	a, b, c := newReplicated(t)
	each(func(n *node) { n.exclusively(func() { n.set(func() { n.goal.Frozen = true }) }) }, b, c)
	b.sh(asPostgres + `pg_ctl restart -D "$data" -l "$data/log.txt" -o "-c listen_addresses= -k $data"`)
	stray := b.postmaster()
	if process, err := os.FindProcess(stray); err == nil { // it holds a pidfd, so it never names another process
		t.Cleanup(func() { _ = process.Signal(syscall.SIGQUIT) })
	}
	for range 2 {
		b.exclusively(func() {})
		b.awaitReport("StrayCopy", "was started")
	}
	must(t, syscall.Kill(stray, 0))
	b.set(func() { b.goal.Frozen = false })
	state := b.awaitReason("StrayCopyStopped")
	if !strings.Contains(state.Message, strconv.Itoa(stray)) {
		t.Errorf("the message does not name the process: %s", state.Message)
	}
	a.insert("one")
	b.awaitRows("one")
	c.exec("SELECT pg_promote()")
	c.awaitReport("StrayCopy", "was promoted")
}

// pg_basebackup sometimes leaves its last segment without a status, and so does the agent's copy of a peer's segment.
func TestPromotedStandbyDoesNotArchiveOldSegmentsAgain(t *testing.T) {
	a, b, c := newArchived(t, refusesDuplicates)
	segment := a.insertSegment("1")
	a.awaitShell(a.repo("test -f REPO/wal/" + a.insertSegment("2")))
	b.awaitRows("1 2")
	status := `"$data/pg_wal/archive_status/` + segment + `"`
	b.sh("rm " + status + ".done")
	a.handOver(b, c)
	for range 6 { // until a checkpoint can remove the segment
		b.insertSegment("more")
	}
	b.exec("CHECKPOINT")
	b.awaitShell(b.repo("test -f REPO/wal/" + b.insertSegment("last")))
	b.awaitShell("test ! -e " + status + ".ready")
}
