package servers

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/pgconf"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// asPostgres runs one of PostgreSQL's programs.
func (n *node) asPostgres(input, name string, args ...string) {
	n.t.Helper()
	cmd := exec.Command("setpriv", append([]string{"--reuid=postgres", "--regid=postgres", "--clear-groups",
		filepath.Join(pgconf.BinDir(&n.spec), name)}, args...)...)
	cmd.Dir, cmd.Stdin = "/", strings.NewReader(input)
	if out, err := cmd.CombinedOutput(); err != nil {
		n.t.Fatalf("%s: %v\n%s", name, err, out)
	}
}

// installDatabase creates a database with Debian's layout, which has no configuration in the data directory.
func (n *node) installDatabase(row string) {
	n.t.Helper()
	dir := n.spec.DataDirectory
	n.exclusively(func() {
		must(n.t, os.MkdirAll(dir, 0o755))
		must(n.t, exec.Command("chown", "postgres:", dir).Run())
		n.asPostgres("", "initdb", "--no-sync", "--locale=C", dir)
		n.asPostgres("CREATE DATABASE app\nALTER SYSTEM SET synchronous_commit = off\n", "postgres", "--single", "-D", dir, "postgres")
		n.asPostgres("CREATE TABLE t AS SELECT '"+row+"'::text v\n", "postgres", "--single", "-D", dir, "-c", "max_connections=150", "app")
		for _, name := range []string{"postgresql.conf", "pg_hba.conf", "pg_ident.conf"} {
			must(n.t, os.Remove(filepath.Join(dir, name)))
		}
	})
}

func (n *node) listing() string {
	n.t.Helper()
	out, err := exec.Command("find", n.spec.DataDirectory, "-printf", "%p %s %T@ %m\n").Output()
	must(n.t, err)
	return string(out)
}

func TestExistingDataIsAdoptedOrKept(t *testing.T) {
	a, b, c := newCluster(t)
	a.installDatabase("adopted")
	b.installDatabase("foreign")
	c.exclusively(func() {
		must(t, os.MkdirAll(c.spec.DataDirectory, 0o755))
		must(t, os.WriteFile(c.spec.DataDirectory+"/thesis.txt", []byte("the only copy"), 0o600))
	})
	before := []string{b.listing(), c.listing()}
	a.await("ready for adoption", func(s resourcetype.InstanceState) bool { return s.Ready && !s.Empty })
	for _, n := range []*node{a, c} {
		n.set(func() { n.goal.Create = true })
		if err := n.tryPromote(); err == nil {
			t.Fatalf("%s was promoted over existing data", n.name)
		}
	}
	a.set(func() { a.goal.Forced = true })
	a.promote()
	if got := a.exec("SHOW synchronous_commit"); got != "on" {
		t.Errorf("the old ALTER SYSTEM is in force: synchronous_commit = %s", got)
	}
	for i, n := range []*node{b, c} {
		n.exclusively(func() { n.set(func() { n.goal.Primary, n.goal.Discard = a.name, "0123456789abcdef" }) })
		state := n.awaitReason(v1alpha1.InstanceReasonForeignData)
		if state.Ready || state.Empty || n.listing() != before[i] {
			t.Fatalf("%s: %+v, data unchanged: %t", n.name, state, n.listing() == before[i])
		}
		n.set(func() { n.goal.Discard = state.DataID })
	}
	a.admit(b, c)
	a.insert("new")
	for _, n := range []*node{b, c} {
		n.awaitRows("adopted new")
		if n.copies() != 1 {
			t.Errorf("%s has copied data %d times: the request to discard must apply once", n.name, n.copies())
		}
	}
}

func TestSpecChangesWhileRunning(t *testing.T) {
	a, b, c := newReplicated(t)
	everywhere := func(name, value string) {
		for _, n := range []*node{a, b, c} {
			n.setParameter(name, value)
		}
	}
	switchover := func() {
		a.demote()
		a.follow(b)
		c.follow(b)
		b.promote(a, c)
		b.awaitReplicas(resourcetype.ReplicaInSync, a, c)
		a, b = b, a
	}

	// A misspelt parameter must not keep the primary from changing its standbys.
	everywhere("work_mme", "8MB")
	if state := a.awaitReason("SpecNotApplied"); !strings.Contains(state.Message, "work_mme") {
		t.Errorf("message: %s", state.Message)
	}
	a.require(b)
	a.admit(b, c)
	everywhere("work_mme", "")
	everywhere("work_mem", "8MB")
	a.awaitValue("SHOW work_mem", "8MB")

	everywhere("max_connections", "120")
	a.awaitReason("PendingRestart")
	b.awaitValue("SHOW max_connections", "120")
	c.awaitValue("SHOW max_connections", "120")
	a.awaitReplicas(resourcetype.ReplicaInSync, b, c)
	switchover()
	// The standby keeps the primary's higher limit, so only its start time shows that it has taken the new value.
	started := b.exec("SELECT pg_postmaster_start_time()")
	everywhere("max_connections", "50")
	a.awaitReason("PendingRestart")
	b.awaitValue("SELECT pg_postmaster_start_time() > '"+started+"'", "t")
	a.awaitReplicas(resourcetype.ReplicaInSync, b, c)
	switchover()
	a.awaitValue("SHOW max_connections", "50")
	a.insert("one")
	b.awaitRows("one")

	a.set(func() { a.password = "rotated" })
	a.await("the new password", func(resourcetype.InstanceState) bool {
		_, err := a.runAs(t.Context(), "app", "rotated", "CREATE TABLE owned ()")
		return err == nil
	})
	for _, user := range []string{"app", "quorate_replication"} {
		if _, err := a.runAs(t.Context(), user, password, "SELECT 1"); err == nil {
			t.Errorf("%s logged in with a wrong password", user)
		}
	}
	log, err := os.ReadFile(filepath.Join(a.dir, "run/logs/demo.db.log"))
	must(t, err)
	if strings.Contains(string(log), "rotated") || strings.Contains(string(log), "password=") {
		t.Error("the log contains a password")
	}
}

// TestPromotionBeforeTheStandbyRestarts promotes a standby that has not seen a new parameter. The promotion must not depend on a start
// with an untried value, and the new primary must report that the value is not in effect.
func TestPromotionBeforeTheStandbyRestarts(t *testing.T) {
	a, b, c := newReplicated(t)
	b.exclusively(func() { b.off = true })
	b.setParameter("shared_buffers", "7TB")
	a.demote()
	b.promote(a, c)
	b.boot()
	a.follow(b)
	c.follow(b)
	if state := b.awaitReason("PendingRestart"); !strings.Contains(state.Message, "shared_buffers") {
		t.Errorf("message: %s", state.Message)
	}
	b.insert("one")
	c.awaitRows("one")
}

func TestStandbyOutlivesAParameterThatCannotStart(t *testing.T) {
	a, b, c := newReplicated(t)
	b.setParameter("shared_buffers", "7TB")
	if state := b.awaitReason("SpecNotApplied"); !strings.Contains(state.Message, "shared memory") {
		t.Errorf("message: %s", state.Message)
	}
	a.awaitReplicas(resourcetype.ReplicaInSync, b, c)
	a.insert("one")
	b.awaitRows("one")
	b.setParameter("shared_buffers", "24MB")
	b.awaitValue("SHOW shared_buffers", "24MB")
}
