package servers

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// template is a database that is cheap to copy: it has small WAL segments, and no template databases.
var template struct {
	once sync.Once
	dir  string
}

func (n *node) installTemplate() {
	template.once.Do(func() {
		template.dir = n.sh(`dir=$(mktemp -d -p ` + os.TempDir() + `); chown postgres: "$dir"; echo "$dir"`)
		n.asPostgres("", "initdb", "--no-sync", "--locale=C", "--data-checksums", "--wal-segsize=1", template.dir)
		n.asPostgres("UPDATE pg_database SET datistemplate = false\nDROP DATABASE template0\n"+
			"ALTER DATABASE template1 RENAME TO app\n",
			"postgres", "--single", "-D", template.dir, "-c", "wal_recycle=off", "-c", "max_connections=20", "postgres")
	})
	n.sh(`cp -a ` + template.dir + ` "$data"`)
}

// layout says where a copy has its files.
type layout string

const (
	oneDirectory layout = "one directory"
	// ownVolumes has the WAL in wal/db, and the table t in the tablespace in space/db, below each node's directory.
	ownVolumes layout = "own volumes"
)

// newSmall adopts the template on the first node, and returns copies that are in sync and have the table t.
func newSmall(t testing.TB, copies int, l layout) []*node {
	t.Helper()
	if test, ok := t.(*testing.T); ok {
		test.Parallel()
	}
	nodes := newNodes(t, copies)
	for _, n := range nodes {
		n.setParameter("max_connections", "20")
		n.setParameter("shared_buffers", "4MB")
		n.sh("cd " + n.dir + "; mkdir srv wal space; install -d -o postgres -g postgres -m 700 wal/db space/db")
	}
	a := nodes[0]
	a.exclusively(func() {
		a.installTemplate()
		if l == ownVolumes {
			a.sh(fmt.Sprintf(`mv -T "$data/pg_wal" %s/wal/db; ln -s %[1]s/wal/db "$data/pg_wal"`, a.dir))
		}
	})
	a.set(func() { a.goal.Forced = true })
	a.promote()
	if l == ownVolumes {
		a.exec("CREATE TABLESPACE space LOCATION '"+a.dir+"/space/db'", "CREATE TABLE t (v text) TABLESPACE space")
	} else {
		a.exec("CREATE TABLE t (v text)")
	}
	a.admit(nodes[1:]...)
	return nodes
}

func newPair(t testing.TB, l layout) (a, b *node) {
	t.Helper()
	nodes := newSmall(t, 2, l)
	return nodes[0], nodes[1]
}

// kept finds the node's store as quorate-agent kept does, and returns the entries that have a data directory.
func (n *node) kept() (store kept.Store, entries []kept.Entry) {
	n.t.Helper()
	stores, err := kept.Stores(filepath.Join(n.dir, "state"))
	must(n.t, err)
	if len(stores) == 0 {
		return store, nil
	}
	entries, err = stores[0].List()
	must(n.t, err)
	return stores[0], slices.DeleteFunc(entries, func(e kept.Entry) bool { return e.Items[0].Path != n.spec.DataDirectory })
}

// queryKept follows "Read kept data" in docs/how-to/postgresql-repairs.md. It returns "" if the copy does not start.
func (n *node) queryKept(store kept.Store, id, sql string) string {
	n.t.Helper()
	to := filepath.Join(n.dir, "rescue")
	defer os.RemoveAll(to)
	copies, err := store.RestoreTo(n.t.Context(), id, to)
	must(n.t, err)
	must(n.t, os.WriteFile(n.dir+"/query.sql", []byte(sql), 0o644))
	return n.sh(fmt.Sprintf(`cd %s; %s sh -c '
rm -f standby.signal postmaster.pid
echo "local all postgres peer" >pg_hba.conf
: >postgresql.conf
pg_ctl start -s -D . -l rescue.log -o "-c listen_addresses= -k $PWD" || exit 0
psql -h $PWD -At -f %s/query.sql app
pg_ctl stop -s -D . -m immediate' 2>/dev/null || true`, copies[0].Location, asPostgres, n.dir))
}

// wantKept expects a result from the newest kept copy.
func (n *node) wantKept(sql, want string) {
	n.t.Helper()
	store, entries := n.kept()
	if len(entries) == 0 {
		n.t.Fatalf("%s has kept nothing", n.name)
	}
	if got := n.queryKept(store, entries[len(entries)-1].ID, sql); got != want {
		n.t.Errorf("the kept copy of %s: got %q, want %q", n.name, got, want)
	}
}

// verify returns the state after a complete verification.
func (n *node) verify() resourcetype.InstanceState {
	n.t.Helper()
	mark := n.spec.DataDirectory + ".quorate/verify"
	n.set(func() { must(n.t, os.WriteFile(mark, nil, 0o600)) })
	n.await("a verification", func(resourcetype.InstanceState) bool { _, err := os.Stat(mark); return err != nil })
	return n.freshState()
}

func (n *node) freshState() resourcetype.InstanceState {
	n.t.Helper()
	n.exclusively(func() {})
	return n.await("a report", func(s resourcetype.InstanceState) bool { return s.Role != "" })
}

func (n *node) awaitMessage(reason, text string) {
	n.t.Helper()
	n.await(reason+" "+text, func(s resourcetype.InstanceState) bool {
		return s.Reason == reason && strings.Contains(s.Message, text)
	})
}

// reinitialize returns once the node has set its data aside.
func (n *node) reinitialize() {
	n.t.Helper()
	id := n.await("a data id", func(s resourcetype.InstanceState) bool { return s.DataID != "" }).DataID
	n.set(func() { n.goal.Discard = id })
	n.await("the end of that data", func(s resourcetype.InstanceState) bool { return s.DataID != id })
}

// flush writes all commits of the primary to the table files of every node.
func flush(primary *node, standbys ...*node) {
	primary.t.Helper()
	end := primary.exec("CHECKPOINT", "SELECT pg_current_wal_flush_lsn()")
	for _, n := range standbys {
		n.awaitValue("SELECT pg_last_wal_replay_lsn() >= '"+end+"'", "t")
		n.exec("CHECKPOINT")
	}
}

// failDuringCommit crashes the primary with rows that its standby lacks, and promotes the standby.
func failDuringCommit(primary, standby *node) {
	primary.t.Helper()
	standby.stopReceiving()
	primary.exec("SET synchronous_commit = local", "INSERT INTO t SELECT 'doomed' FROM generate_series(1, 500)")
	primary.crash()
	standby.promote()
}

// Scripts for the tools that an administrator may run on a stopped copy.
const (
	unlock      = `rm -f "$data/postmaster.pid" "$data/standby.signal"; `
	resetWAL    = unlock + asPostgres + `pg_resetwal -f "$data"; `
	singleUser  = unlock + asPostgres + `postgres --single -D "$data" app; `
	startByHand = unlock + asPostgres + `pg_ctl start -D "$data" -l /dev/null -o "-c listen_addresses= -k $data"; ` +
		asPostgres + `pg_ctl stop -D "$data"; `
)
