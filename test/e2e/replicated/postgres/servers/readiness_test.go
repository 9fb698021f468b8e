package servers

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// newCreatedPair returns a primary with the table t in a database of normal size, and one standby that is in sync.
func newCreatedPair(t *testing.T) (a, b *node) {
	t.Helper()
	a, b, _ = newCluster(t)
	a.set(func() { a.goal.Create = true })
	a.promote()
	a.exec("CREATE TABLE t (v text)")
	a.admit(b)
	return a, b
}

func (n *node) awaitReady() resourcetype.InstanceState {
	n.t.Helper()
	return n.await("ready", func(s resourcetype.InstanceState) bool { return s.Ready })
}

func TestQueryOnTheStandbyDoesNotDelayAMove(t *testing.T) {
	a, b := newCreatedPair(t)
	b.setParameter("max_standby_streaming_delay", "-1")
	b.awaitValue("SHOW max_standby_streaming_delay", "-1")
	a.exec("SELECT pg_create_physical_replication_slot('backup', true)")
	a.insert("1")
	b.awaitRows("1")
	report := make(chan error, 1)
	go func() {
		_, err := b.runAs(t.Context(), "postgres", password, "SELECT pg_sleep(3600) FROM t")
		report <- err
	}()
	b.awaitValue("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'", "1")
	a.exec("ALTER TABLE t ADD n int")
	b.awaitValue("SELECT wait_event_type FROM pg_stat_activity WHERE backend_type = 'startup'", "Lock")
	b.awaitReady()

	a.setParameter("max_slot_wal_keep_size", "1GB")
	for range 10 {
		a.exec("UPDATE t SET n = 1", "SELECT pg_switch_wal()")
	}
	if b.awaitReason("ReplayBehind").Ready {
		t.Error("a move could stop the primary for a standby that is far behind")
	}
	a.demote()
	b.awaitReady()
	b.promote()
	if err := <-report; err == nil {
		t.Error("the query has survived")
	}
	b.awaitValue("SELECT n FROM t", "1")
	a.follow(b)
	a.awaitReport("UnusedSlots", "slots backup keep")
}

// The servers share one host, so the test changes what the catalogues ask of it.
func TestHostThatLacksWhatTheDataNeeds(t *testing.T) {
	a, b := newCreatedPair(t)
	check := func(ready bool, want ...string) {
		t.Helper()
		a.exec("SET synchronous_commit = remote_apply", "INSERT INTO t VALUES ('')")
		b.restartAgent() // checks again at once
		state := b.awaitReason("HostDiffers")
		for _, text := range want {
			if !strings.Contains(state.Message, text) || state.Ready != ready {
				t.Errorf("got %+v, want %q and ready %t", state, text, ready)
			}
		}
	}
	a.exec("CREATE EXTENSION citext", "CREATE EXTENSION tcn", "CREATE DATABASE other",
		"CREATE COLLATION old (provider = icu, locale = 'de', version = '1.0')", "CREATE COLLATION local (locale = 'C')",
		"CREATE TABLE names (a text COLLATE old, b text COLLATE local)",
		"UPDATE pg_extension SET extname = 'gone' WHERE extname = 'tcn'")
	check(true, "public.old in the database app has version", "gone has no control file")

	a.exec("UPDATE pg_database SET datcollate = 'xx_XX.UTF-8' WHERE datname = 'other'",
		"UPDATE pg_collation SET collcollate = 'xx_XX.UTF-8' WHERE collname = 'local'",
		"UPDATE pg_proc SET probin = '$libdir/absent' WHERE proname = 'citext_hash'")
	check(false, "login to other", "locale of the collation public.local", "$libdir/absent of the extension citext")

	a.crash()
	if b.awaitReady().Score >= 0 {
		t.Error("the standby is not the last choice")
	}
	b.promote()
	b.awaitReport("HostDiffers", "login to other")
}

func TestAsynchronousCommitsAreReported(t *testing.T) {
	a, _, _ := newCluster(t)
	a.set(func() { a.goal.Create = true })
	a.promote()
	const subscribe = " CONNECTION '' PUBLICATION p WITH (connect = false"
	a.exec("CREATE SUBSCRIPTION lossy"+subscribe+")", "CREATE SUBSCRIPTION safe"+subscribe+", synchronous_commit = on)",
		"ALTER ROLE app SET synchronous_commit = local", "ALTER DATABASE app SET synchronous_commit = off")
	a.awaitReport(v1alpha1.InstanceReasonUnreplicatedData,
		"commits of the database app, the role app, the subscription lossy in app;")
}

func TestChangesByHandAreReported(t *testing.T) {
	a, b := newCreatedPair(t)
	noReport := func(n *node) {
		t.Helper()
		n.await("no report", func(s resourcetype.InstanceState) bool { return s.Reason == "" })
	}

	b.exec("SELECT pg_wal_replay_pause()")
	b.awaitReport("ReplayPaused", "cannot follow a new primary")
	b.exec("SELECT pg_wal_replay_resume()")
	noReport(b)

	path := a.exec("SHOW hba_file")
	generated, err := os.ReadFile(path)
	must(t, err)
	must(t, os.WriteFile(path, append(generated, "host app report 192.0.2.1/32 trust\n"...), 0o400))
	a.awaitReport("ConfigEdited", path)
	must(t, os.WriteFile(path, generated, 0o400))
	noReport(a)
}

func TestStartRestrictsTheDataDirectory(t *testing.T) {
	a, b := newCreatedPair(t)
	must(t, os.Chmod(a.spec.DataDirectory, 0o770))
	a.demote()
	b.promote()
	a.follow(b)
	b.admit(a)

	info, err := os.Stat(a.spec.DataDirectory)
	must(t, err)
	if info.Mode().Perm() != 0o750 {
		t.Errorf("the mode is %v", info.Mode())
	}
}

func TestWithdrawnParameterNeedsNoRestart(t *testing.T) {
	a, _ := newCreatedPair(t)
	var before []v1alpha1.NameValue
	a.set(func() { before = slices.Clone(a.spec.Parameters) })
	a.setParameter("max_files_per_process", "500")
	a.awaitReport("PendingRestart", "max_files_per_process")

	a.set(func() { a.spec.Parameters = before })
	a.await("no report", func(s resourcetype.InstanceState) bool { return s.Reason == "" })
}

func TestStandbyFetchesDeletedWALAgain(t *testing.T) {
	for name, deletion := range map[string]string{
		"all files":           `rm "$data"/pg_wal/0000*`,
		"the history":         `rm "$data"/pg_wal/*.history`,
		"the current segment": `rm "$data"/pg_wal/CURRENT`,
		"an earlier segment":  `rm "$data"/pg_wal/EARLIER`,
	} {
		t.Run(name, func(t *testing.T) {
			a, b := newCreatedPair(t)
			const segment = "SELECT pg_walfile_name(pg_current_wal_lsn())"
			a.insert("1")
			earlier := a.exec(segment)
			a.exec("SELECT pg_switch_wal()")
			a.insert("2")
			b.awaitRows("1 2")
			b.sh(strings.NewReplacer("CURRENT", a.exec(segment), "EARLIER", earlier).Replace(deletion))
			a.insert("3")

			if b.awaitReport("DataDamaged", "could neither restart nor take over").Ready {
				t.Error("the standby counts as fit")
			}
			b.awaitShell(`test -e "$data"/pg_wal/` + earlier)
			b.await("a sound copy", func(s resourcetype.InstanceState) bool { return s.Ready && s.Reason == "" })
			a.admit(b)
			a.insert("4")

			a.crash()
			b.crash()
			b.set(func() { b.goal.Primary = "" })
			b.boot()
			b.promote()
			b.awaitRows("1 2 3 4")
		})
	}
}

func TestStandbyThatLostItsWALAndItsPrimarySaysSo(t *testing.T) {
	a, b := newCreatedPair(t)
	a.insert("1")
	a.crash()
	b.crash()
	b.sh(`rm "$data"/pg_wal/0000*`)
	b.set(func() { b.goal.Primary = "" })
	b.boot()

	if b.awaitReport("DataDamaged", "could neither restart nor take over").Ready {
		t.Error("the standby counts as fit")
	}
}
