package servers

import (
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/restore"
)

const majorQuery = "SELECT current_setting('server_version_num')::int / 10000"

// nextPrograms returns the programs of PostgreSQL 18.
func nextPrograms(t *testing.T) string {
	dir := os.Getenv("QUORATE_POSTGRESQL_NEXT_BIN")
	if dir == "" || version(t) >= 18 {
		t.Skip("an upgrade needs a second version: set QUORATE_POSTGRESQL_NEXT_BIN to the programs of PostgreSQL 18")
	}
	return dir
}

func (n *node) setVersion(version int32, dir string) {
	n.set(func() { n.spec.Version, n.spec.BinDirectory = version, dir })
}

func (n *node) prepareChange(change restore.Change, phase v1alpha1.RestorePhase, text string) {
	n.t.Helper()
	if change == restore.Upgrade {
		// The two versions come from different sources. 15.20 gives columns an option that 18.6 does not know.
		n.exec("UPDATE pg_attribute SET attoptions = NULL WHERE attoptions IS NOT NULL")
	}
	status := n.prepareRestore(restore.Request{Change: change})
	if n.t.Log(status.Message); status.Phase != phase || !strings.Contains(status.Message, text) {
		n.t.Fatalf("got %+v, want %s with %q", status, phase, text)
	}
}

// applyChange confirms the prepared change, and expects this version and these rows on all nodes.
func (n *node) applyChange(major, rows string, others ...*node) {
	n.t.Helper()
	each((*node).demote, append(others, n)...)
	each(func(o *node) { o.set(func() { o.goal.Restored = true }) }, others...)
	n.set(func() { n.goal.Forced, n.goal.ApplyRestore = true, true })
	n.promote()
	n.set(func() { n.goal.ApplyRestore = false })
	n.admit(others...)
	for _, o := range append(others, n) {
		o.set(func() { o.goal.Restored = false })
		o.awaitRows(rows)
		if got := o.exec(majorQuery); got != major {
			n.t.Fatalf("%s runs version %s, want %s", o.name, got, major)
		}
	}
}

func TestUninstalledVersionStopsNothing(t *testing.T) {
	a, b := newPair(t, oneDirectory)
	const started = "SELECT pg_postmaster_start_time()"
	before := a.exec(started)
	each(func(n *node) { n.setVersion(version(t)+1, "/absent") }, a, b)
	a.awaitReport("SpecNotApplied", "postgres is missing in /absent")
	a.prepareChange(restore.Upgrade, v1alpha1.RestoreFailed, "node-a is not ready")
	a.insert("1")
	if a.exec(started) != before {
		t.Error("the primary has restarted")
	}
	each((*node).crash, a, b)
	b.boot()
	if kind, inst, _ := b.call(); len(kind.Check(t.Context(), inst.Spec)) > 0 {
		t.Error("placement would avoid the standby")
	}
	b.promote()
	b.awaitRows("1")
}

func TestMajorUpgradeAndRollback(t *testing.T) {
	next := nextPrograms(t)
	a, b, c := newReplicated(t)
	old := a.exec(majorQuery)
	a.insert("1")
	a.prepareChange(restore.Rollback, v1alpha1.RestoreFailed, "keeps no data")
	each(func(n *node) { n.setVersion(18, next) }, a, b)
	c.setVersion(18, "/absent")
	a.prepareChange(restore.Upgrade, v1alpha1.RestoreFailed, "node-c is not ready")
	c.setVersion(18, next)

	// An obstacle that appears after the check.
	a.prepareChange(restore.Upgrade, v1alpha1.RestorePrepared, "to 18")
	a.exec("CREATE TABLE obstacle (f regproc)")
	a.applyChange(old, "1", b, c)
	if b.copies() != 1 {
		t.Error("a failed upgrade has replaced a standby")
	}
	a.prepareChange(restore.Upgrade, v1alpha1.RestoreFailed, "public.obstacle.f")
	a.exec("DROP TABLE obstacle")

	a.prepareChange(restore.Upgrade, v1alpha1.RestorePrepared, "to 18")
	a.insert("2")
	a.applyChange("18", "1 2", b, c)
	a.handOver(b, c)
	b.insert("3")
	a.prepareChange(restore.Rollback, v1alpha1.RestorePrepared, "version "+old)
	a.applyChange(old, "1 2", b, c)
}

// The database has no checksums, small segments, a WAL directory of its own and a tablespace.
func TestMajorUpgradeOfAnAdoptedLayout(t *testing.T) {
	next := nextPrograms(t)
	a, b, c := newCluster(t)
	a.exclusively(func() {
		a.sh(`install -d -o postgres "$data" "$data-wal" "$data-space"; touch "$data-space/foreign"`)
		data := a.spec.DataDirectory
		a.asPostgres("", "initdb", "--no-sync", "--locale=C", "--wal-segsize=1", "--waldir", data+"-wal", data)
		a.sh(`rm "$data"/pg_*.conf "$data/postgresql.conf"`)
	})
	a.set(func() { a.goal.Forced = true })
	a.promote()
	old := a.exec(majorQuery)
	a.exec("CREATE TABLESPACE space LOCATION '"+a.spec.DataDirectory+"-space'", "CREATE TABLE t (v text) TABLESPACE space")
	a.insert("1")
	each(func(n *node) { n.setVersion(18, next) }, a, b, c)
	a.setParameter("db_user_namespace", "off")
	if version(t) < 17 {
		a.prepareChange(restore.Upgrade, v1alpha1.RestoreFailed, "db_user_namespace")
	}
	a.setParameter("db_user_namespace", "")
	wantLayout := func(major string) {
		t.Helper()
		a.sh(`test "$(readlink "$data/pg_wal")" = "$data-wal"; cd "$data-space"; test -f foreign; test PG_* = PG_` + major + `_*`)
	}
	a.prepareChange(restore.Upgrade, v1alpha1.RestorePrepared, "to 18")
	a.applyChange("18", "1")
	wantLayout("18")
	a.insert("2")
	a.prepareChange(restore.Rollback, v1alpha1.RestorePrepared, "version "+old)
	a.applyChange(old, "1")
	wantLayout(old)
}
