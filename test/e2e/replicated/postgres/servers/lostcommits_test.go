package servers

import (
	"testing"

	"github.com/quorate/quorate/pkg/resourcetype"
	pg "github.com/quorate/quorate/test/internal/replicatedpg"
)

// A failover reports whether the new primary lacks a commit that a client saw succeed.
type failover func(t *testing.T) (lost bool)

// toAbsentStandby promotes a required standby that was down during a commit, which the other standby has received.
func toAbsentStandby(t *testing.T) (lost bool) {
	a, b, c := newCluster(t)
	a.set(func() { a.goal.Create = true })
	a.promote()
	a.exec("CREATE TABLE t (v text)")
	a.insert("first")
	each(func(n *node) { n.follow(a) }, b, c)
	each(func(n *node) { n.awaitRows("first") }, b, c)

	// Unlike admit, a promotion requires the standbys without waiting for the agent to see synchronous replication work.
	a.demote()
	b.crash()
	a.promote(b, c)
	a.exec("CHECKPOINT") // commits follow the new setting once the checkpointer has loaded it
	a.awaitValue("SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'", "1")
	outcome := a.beginInsert("second")
	c.awaitRows("first second")
	a.await("the commit returns or waits", func(resourcetype.InstanceState) bool {
		return len(outcome) > 0 || a.exec(blockedInserts) == "1"
	})
	each((*node).crash, a, c)
	acknowledged := <-outcome == nil
	b.boot()
	b.promote()
	return acknowledged && b.exec(rowsQuery) != "first second"
}

// toDamagedStandby promotes a standby that has lost the end of its WAL, while the other standby has all of it.
func toDamagedStandby(t *testing.T) (lost bool) {
	a, b, c := newReplicated(t)
	spot := a.commitRows()
	each((*node).crash, a, b)
	b.sh(pg.ZeroWAL(spot))
	b.boot()
	b.promote(c)
	return b.exec(countQuery) != "1000"
}

func TestFailoverKeepsAcknowledgedCommits(t *testing.T) {
	t.Parallel()
	for name, loses := range map[string]failover{"absent": toAbsentStandby, "damaged": toDamagedStandby} {
		t.Run(name, func(t *testing.T) {
			if loses(t) {
				t.Error("the new primary lacks an acknowledged commit")
			}
		})
	}
}

// crash keeps unflushed writes, so no failover in this package can show that a server flushes before it confirms.
func TestServersFlushCommits(t *testing.T) {
	a, b, _ := newReplicated(t)
	for _, n := range []*node{a, b} {
		for _, setting := range []string{"fsync", "full_page_writes", "synchronous_commit"} {
			if got := n.exec("SHOW " + setting); got != "on" {
				t.Errorf("%s: %s = %s", n.name, setting, got)
			}
		}
	}
}
