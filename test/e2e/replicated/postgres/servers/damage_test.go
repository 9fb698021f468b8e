package servers

import (
	"errors"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/pgconf"
	"github.com/quorate/quorate/pkg/resourcetype"
	pg "github.com/quorate/quorate/test/internal/replicatedpg"
)

const countQuery = "SELECT count(*) FROM t"

// sh runs a script as root, with the data directory in $data.
func (n *node) sh(script string) string {
	n.t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir, cmd.Env = "/", []string{"data=" + n.spec.DataDirectory, "PATH=" + pgconf.BinDir(&n.spec) + ":/usr/bin:/bin"}
	out, err := cmd.CombinedOutput()
	if err != nil {
		n.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

// commitRows commits 1,000 rows, and returns a place in their WAL that is after the last checkpoint.
func (n *node) commitRows() (spot string) {
	n.t.Helper()
	n.awaitValue("SELECT timeline_id > 1 FROM pg_control_checkpoint()", "t")
	spot = n.exec("CHECKPOINT", "INSERT INTO t SELECT generate_series(1, 200)", pg.WALSpot)
	n.exec("INSERT INTO t SELECT generate_series(201, 1000)")
	return spot
}

func (n *node) wantRefusal(required ...*node) *resourcetype.RefusedError {
	n.t.Helper()
	err := n.tryPromote(required...)
	refusal, ok := errors.AsType[*resourcetype.RefusedError](err)
	if !ok {
		n.t.Fatalf("the promotion of %s was not refused: %v", n.name, err)
	}
	return refusal
}

func each(do func(*node), nodes ...*node) {
	for _, n := range nodes {
		do(n)
	}
}

// After a power cut of all hosts, the damaged copy is the first candidate. It either completes its WAL or leaves the promotion to another.
func TestDamageToOneCopyLosesNothing(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func(spot string) string{
		"zeroed": pg.ZeroWAL, "truncated": pg.TruncateWAL, "snapshot": func(string) string { return pg.RevertToSnapshot },
		"deleted": func(string) string { return `find "$data/pg_wal" -type f -delete` },
	} {
		for victim, role := range []string{"primary", "standby"} {
			t.Run(name+" "+role, func(t *testing.T) {
				a, b, c := newReplicated(t)
				nodes := []*node{a, b, c}
				damaged, intact := nodes[victim], nodes[1-victim]
				thaw := damaged.freeze()
				damaged.exclusively(func() { damaged.sh(pg.TakeSnapshot) })
				thaw()
				spot := a.commitRows()
				each((*node).crash, nodes...)
				damaged.sh(damage(spot))
				each((*node).boot, nodes...)
				if err := damaged.tryPromote(intact, c); err == nil {
					damaged.admit(intact, c)
				} else {
					t.Log(err)
					intact.promote(damaged, c)
					intact.admit(damaged, c)
				}
				each(func(n *node) { n.awaitValue(countQuery, "1000"); n.await("ready", isReady) }, nodes...)
				if c.copies() != 1 {
					t.Error("an intact standby was overwritten")
				}
			})
		}
	}
}

func isReady(s resourcetype.InstanceState) bool { return s.Ready }

func TestDamageUnseenByThePromotionSparesTheOtherCopies(t *testing.T) {
	t.Parallel()
	t.Run("automatic", func(t *testing.T) { promoteRevertedCopy(t, false) })
	t.Run("forced", func(t *testing.T) { promoteRevertedCopy(t, true) })
}

// promoteRevertedCopy expects the other copies, which are down during the promotion, to keep their newer commits.
func promoteRevertedCopy(t *testing.T, forced bool) {
	a, b, c := newReplicated(t)
	b.crash()
	b.sh(pg.TakeSnapshot)
	b.boot()
	a.admit(b, c)
	a.commitRows()
	each((*node).crash, a, b, c)
	b.sh(pg.RevertToSnapshot + "; rm -f " + b.stateDir() + "/copy.json*") // as in a snapshot of the whole host
	b.boot()
	b.set(func() { b.goal.Forced = forced })
	b.promote(a, c)
	for _, n := range []*node{a, c} {
		copies := n.copies()
		n.boot()
		n.follow(b)
		t.Log(n.awaitReason(v1alpha1.InstanceReasonDiverged).Message)
		n.awaitValue(countQuery, "1000")
		if n.copies() != copies {
			t.Errorf("%s was overwritten", n.name)
		}
	}
}

func TestDamageToTheOnlyCopyNeedsAnOperator(t *testing.T) {
	a, b, c := newReplicated(t)
	each((*node).crash, b, c)
	a.require()
	spot := a.commitRows()
	end := a.exec("SELECT pg_current_wal_flush_lsn() - '0/0'")
	a.awaitShell(`test $(grep -oP '"acknowledged":[^}]*"offset":\K\d+' "$data.quorate/notes.json") -ge ` + end)
	a.crash()
	a.sh(pg.ZeroWAL(spot))
	a.boot()
	a.wantRefusal()
	if state := a.awaitReason(v1alpha1.InstanceReasonMissingWrites); state.Ready || !state.Forcible {
		t.Fatalf("%+v", state)
	}
	a.set(func() { a.goal.Forced = true })
	a.promote()
	a.awaitValue(countQuery, "200")
	a.demote()
	a.promote()
}

func (n *node) awaitShell(condition string) {
	n.t.Helper()
	n.sh("for i in $(seq 450); do if " + condition + "; then exit; fi; sleep 0.2; done 2>/dev/null; exit 1")
}

func TestDamageToTwoCopiesLosesNothingWhileTheThirdAnswers(t *testing.T) {
	a, b, c := newReplicated(t)
	a.demote()
	each(func(n *node) { n.crash(); n.sh(pg.TakeSnapshot); n.boot() }, a, b)
	c.promote(a, b)
	c.admit(a, b)
	c.commitRows()
	each((*node).crash, a, b, c)
	each(func(n *node) { n.sh(pg.RevertToSnapshot) }, a, b)
	each((*node).boot, a, b, c)
	if better := a.wantRefusal(b, c).Better; !slices.Contains(better, c.name) {
		t.Errorf("better: %v", better)
	}
	c.promote(a, b)
	c.admit(a, b)
	a.awaitValue(countQuery, "1000")
	a.await("ready", isReady)
}

// The standby has already replayed the damaged WAL. Its new timeline must not pass the damage on.
func TestDamageOnARunningStandbyDoesNotSpread(t *testing.T) {
	a, b, c := newReplicated(t)
	spot := a.commitRows()
	b.awaitValue(countQuery, "1000")
	b.sh(pg.ZeroWAL(spot))
	a.crash()
	b.promote(c)
	b.admit(c)
	each((*node).crash, b, c)
	c.boot()
	c.promote()
	c.awaitValue(countQuery, "1000")
}

func TestDamageByAServerStartedByHandIsKept(t *testing.T) {
	a, b, c := newReplicated(t)
	a.crash()
	b.promote(c)
	a.sh(`rm "$data/postmaster.pid"; setpriv --reuid=postgres --regid=postgres --clear-groups sh -ec '
pg_ctl start -D "$data" -l "$data/log.txt" -o "-c listen_addresses= -k $data"
trap "pg_ctl stop -D $data" EXIT
psql -h "$data" app -c "INSERT INTO t VALUES (1)"'`)
	a.boot()
	a.follow(b)
	a.awaitReason(v1alpha1.InstanceReasonDiverged)
	a.awaitRows("1")
}

func TestPromotionUsesTheMostAdvancedWAL(t *testing.T) {
	a, b, c := newReplicated(t)
	b.crash()
	outcome := a.insertBlocked("in flight")
	c.awaitRows("in flight")
	a.crash()
	<-outcome
	b.boot()
	b.promote(c)
	b.admit(c)
	b.awaitRows("in flight")
	if c.copies() != 1 {
		t.Error("the more advanced standby was rewound")
	}
}

// stopReceiving disconnects a standby. Its server keeps running, which proves that it has lost nothing.
func (n *node) stopReceiving() {
	n.t.Helper()
	offset := `grep -oP '"caughtUpAt":[^}]*"offset":\K\d+' ` + n.dir + "/run-postgresql/1/state.json"
	n.awaitShell(offset)
	n.awaitValue("SELECT pg_last_wal_replay_lsn() - '0/0' >= "+n.sh(offset), "t")
	n.follow(n)
	n.awaitValue("SELECT count(*) FROM pg_stat_wal_receiver", "0")
}

// PostgreSQL's own restart would recover up to the damage, and go on as the primary.
func TestDamageBeforeABackendCrashLosesNothing(t *testing.T) {
	a, b, c := newReplicated(t)
	a.sh(pg.ZeroWAL(a.commitRows()))
	a.sh("kill -KILL " + a.exec("SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'"))
	a.await("the server's exit", func(s resourcetype.InstanceState) bool { return s.Role == v1alpha1.RoleStopped })
	a.wantRefusal(b, c)
	b.promote(a, c)
	b.admit(a, c)
	each(func(n *node) { n.awaitValue(countQuery, "1000") }, a, b, c)
}

func TestDamageToAStandbyHealsUnderTheSamePrimary(t *testing.T) {
	a, b, c := newReplicated(t)
	spot := a.commitRows()
	b.crash()
	each(func(n *node) { n.sh(pg.TruncateWAL(spot)) }, b, c)
	b.boot()
	b.follow(a)
	a.insert("late")
	each(func(n *node) { n.awaitValue(countQuery, "1001") }, b, c)
}

// The WAL is complete when the copies are compared, and damaged by the time that the server replays it.
func TestDamageAfterTheComparisonFailsThePromotion(t *testing.T) {
	a, b, c := newReplicated(t)
	startup := b.auxiliary("startup")
	must(t, syscall.Kill(startup, syscall.SIGSTOP))
	spot := a.commitRows()
	a.crash()
	outcome := make(chan error, 1)
	go func() { outcome <- b.tryPromote(c) }()
	b.awaitShell(`test -e "$data/promote"`)
	b.sh(pg.ZeroWAL(spot))
	must(t, syscall.Kill(startup, syscall.SIGCONT))
	if err := <-outcome; err == nil || !strings.Contains(err.Error(), "before the end of the WAL") {
		t.Errorf("the promotion of a server that has replayed only some commits: %v", err)
	}
}
