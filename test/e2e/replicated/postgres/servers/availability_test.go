package servers

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/pgconf"
	"github.com/quorate/quorate/pkg/resourcetype"
)

const startTime = "SELECT pg_postmaster_start_time()"

func TestMinimumOfStandbys(t *testing.T) {
	a, b, c := newReplicated(t)
	started := a.exec(startTime)
	a.editSpec(func(s *v1alpha1.PostgreSQL) { s.MinSynchronousStandbys = 2 })
	b.crash()
	c.crash()
	a.require()
	a.awaitReason("TooFewStandbys")
	outcome := a.insertBlocked("one")
	a.restartAgent()
	kind, inst, _ := a.call()
	must(t, kind.IsAlive(t.Context(), inst))
	must(t, os.RemoveAll(b.spec.DataDirectory))
	b.boot()
	a.admit(b)
	b.awaitRows("one")
	a.awaitReport("TooFewStandbys", "in sync is 1")
	if len(outcome) > 0 {
		t.Fatal("the commit returned with one standby")
	}
	c.boot()
	a.admit(b, c)
	must(t, <-outcome)
	a.awaitReason("")
	a.awaitValue(startTime, started)

	a.crash()
	b.promote(c)
	b.admit(c)
	outcome = b.insertBlocked("two")
	b.editSpec(func(s *v1alpha1.PostgreSQL) { s.MinSynchronousStandbys = 1 })
	must(t, <-outcome)
	b.require()
	b.awaitReason("TooFewStandbys")
	outcome = b.insertBlocked("three")
	b.editSpec(func(s *v1alpha1.PostgreSQL) { s.MinSynchronousStandbys = 0 })
	must(t, <-outcome)
}

func TestStandbysRestartInTurn(t *testing.T) {
	a, b, c := newReplicated(t)
	a.require(c) // b does not get back in sync after its restart
	b.setParameter("shared_buffers", "24MB")
	b.awaitValue("SHOW shared_buffers", "24MB")
	a.restartAgent()
	c.setParameter("shared_buffers", "24MB")
	c.awaitReport("PendingRestart", "waiting until node-b is in sync")
	a.admit(b, c)
	c.awaitValue("SHOW shared_buffers", "24MB")

	programs := pgconf.BinDir(&a.spec)
	a.editSpec(func(s *v1alpha1.PostgreSQL) { s.BinDirectory = a.dir + "/bin" })
	b.awaitReport("SpecNotApplied", "binDirectory")
	a.handOver(b, c)
	restarted := startTime + " > '" + b.exec("SELECT now()") + "'"
	must(t, os.Symlink(programs, a.dir+"/bin"))
	b.awaitReport("PendingRestart", "binDirectory")
	a.awaitValue(restarted, "t")
	c.awaitValue(restarted, "t")
	if a.exec(startTime+" - '"+c.exec(startTime)+"' BETWEEN '-2s' AND '2s'") == "t" {
		t.Error("the second standby restarted before the first had settled")
	}
}

func TestRolesAreReconciled(t *testing.T) {
	a, b, c := newReplicated(t)
	const secrets = "SELECT string_agg(xmin || rolpassword, ' ' ORDER BY oid) FROM pg_authid WHERE rolname IN ('app', 'postgres')"
	for _, n := range a.cluster.nodes {
		n.set(func() { n.password = "\ufb01ne\u00a0pass\u00adword" })
	}
	const login = "user=app password='fine password'"
	a.awaitPsql(login, greeting, welcome)
	before := a.exec(secrets)
	a.handOver(b, c)
	for _, damage := range []string{
		"ALTER ROLE quorate_replication PASSWORD 'from a dump'",
		"ALTER ROLE quorate_replication NOLOGIN NOREPLICATION VALID UNTIL '2001-01-01'; ALTER ROLE quorate_replication SET statement_timeout = 1",
		"DROP OWNED BY quorate_replication; DROP ROLE quorate_replication",
	} {
		b.awaitValue("SELECT count(*) FROM pg_db_role_setting", "0")
		must(t, b.client("dbname=postgres", "psql", "-Xc", damage, "-c", "SELECT pg_terminate_backend(pid) FROM pg_stat_replication").Run())
		b.insert("row")
	}
	b.awaitPsql("dbname=postgres", "SELECT has_function_privilege('quorate_replication', 'pg_read_binary_file(text)', 'EXECUTE')::text", "true")
	if after := b.exec(secrets); after != before {
		t.Errorf("the secrets were rewritten: %s, then %s", before, after)
	}
	const role = "SELECT xmin FROM pg_authid WHERE rolname = 'quorate_replication'"
	before = b.exec(role)
	b.exec("ALTER ROLE app PASSWORD 'other'")
	b.awaitPsql(login, greeting, welcome)
	if b.exec(role) != before {
		t.Error("the replication role was rewritten")
	}
	b.awaitPsql("dbname=postgres", "ALTER DATABASE app ALLOW_CONNECTIONS false", "ALTER")
	b.awaitReport("SpecNotApplied", "refuses all clients")
	b.awaitPsql("dbname=postgres", "DROP DATABASE app", "DROP")
	b.awaitReport("SpecNotApplied", "was dropped")
	b.handOver(a, c)
	a.awaitReport("SpecNotApplied", "was dropped")
}

// holdSession returns once a client has a session that does not end by itself.
func (n *node) holdSession() {
	n.t.Helper()
	name := fmt.Sprint(time.Now().UnixNano())
	go n.try("SET application_name = '"+name+"'", "SELECT pg_sleep(600)")
	n.awaitValue("SELECT count(*) FROM pg_stat_activity WHERE application_name = '"+name+"'", "1")
}

func (n *node) smartShutdown() {
	n.t.Helper()
	n.holdSession()
	n.asPostgres("", "pg_ctl", "stop", "-m", "smart", "-W", "-D", n.spec.DataDirectory)
}

func TestServerThatRefusesClients(t *testing.T) {
	a, b, c := newReplicated(t)
	started := c.exec(startTime)
	b.setParameter("superuser_reserved_connections", "98")
	b.awaitValue("SHOW superuser_reserved_connections", "98")
	c.smartShutdown()
	c.awaitValue(startTime+" > '"+started+"'", "t")
	a.smartShutdown()
	a.await("stopped", func(s resourcetype.InstanceState) bool { return s.Role == v1alpha1.RoleStopped })
	a.handOver(b, c)

	b.holdSession()
	b.awaitReport("RefusingClients", "max_connections")
	kind, inst, _ := b.call()
	must(t, kind.IsAlive(t.Context(), inst))

	// In maintenance nothing ends the shutdown, so the server goes on refusing.
	b.exclusively(func() { b.set(func() { b.goal.Frozen = true }) })
	b.smartShutdown()
	b.awaitReport("RefusingClients", "shutting down")
	if kind.LooksAlive(t.Context(), inst) == nil {
		t.Error("the server looks alive")
	}
	if err := kind.IsAlive(t.Context(), inst); err == nil || !strings.Contains(err.Error(), "cannot commit") {
		t.Errorf("IsAlive: %v", err)
	}
}

func TestDemotionDoesNotWaitForTheArchiver(t *testing.T) {
	a, _, _ := newCluster(t)
	a.setParameter("archive_mode", "on")
	a.setParameter("archive_command", "sleep 600")
	a.set(func() { a.goal.Create = true })
	a.promote()
	a.exec("SELECT pg_switch_wal()")
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	a.exclusively(func() {
		kind, inst, goal := a.call()
		must(t, kind.Demote(ctx, inst, goal))
	})
}
