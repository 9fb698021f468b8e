package servers

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// ordinaryActions damage nothing. Each works on a new table, whose name replaces @.
var ordinaryActions = []string{
	"CREATE INDEX ON @ USING hash (n); CREATE INDEX ON @ USING brin (n); CREATE INDEX ON @ USING gin ((ARRAY[n]))",
	"CREATE INDEX CONCURRENTLY ON @ USING gist (point(n, n)); REINDEX TABLE CONCURRENTLY @",
	"CREATE INDEX ON @ USING spgist (point(n, n)); ALTER TABLE @ SET UNLOGGED; INSERT INTO @ TABLE @",
	"ALTER TABLE @ SET UNLOGGED; ALTER TABLE @ SET LOGGED",
	"CHECKPOINT; DELETE FROM @ WHERE n > 1; VACUUM @",
	"CHECKPOINT; TRUNCATE @; INSERT INTO @ VALUES (1)",
	"CHECKPOINT; DROP TABLE @",
	"VACUUM FULL @, pg_class",
	"BEGIN; INSERT INTO @ TABLE @; CREATE TABLE @_undone AS TABLE @; ROLLBACK",
	"ALTER TABLE @ ADD id serial PRIMARY KEY; CLUSTER @ USING @_pkey",
	"CREATE MATERIALIZED VIEW @_view AS TABLE @ WITH NO DATA; CREATE TEMPORARY TABLE scratch AS TABLE @",
	"CREATE TABLE @_all (n int) PARTITION BY LIST (n); ALTER TABLE @_all ATTACH PARTITION @ DEFAULT",
	"CREATE DATABASE @ TEMPLATE app ALLOW_CONNECTIONS false",
}

// indexKinds index an integer expression.
var indexKinds = []string{"gin ((ARRAY[%s]))", "gist (point(%s, 0))", "spgist (point(%s, 0))", "btree ((%s))"}

func (n *node) act(table, action string) {
	n.t.Helper()
	script := "CREATE TABLE @ AS SELECT generate_series(1, 1000) n; " + action
	n.exec(strings.Split(strings.ReplaceAll(script, "@", table), "; ")...)
}

// failIndexBuild leaves an invalid index on a table of act.
func (n *node) failIndexBuild(table, kind string) {
	n.t.Helper()
	// Without the option, GiST sorts points first, and fails before it has written a page.
	if strings.HasPrefix(kind, "gist") {
		kind += " WITH (buffering = on)"
	}
	_, err := n.try(fmt.Sprintf("CREATE INDEX CONCURRENTLY ON %s USING "+kind, table, "n + 1 / (1000 - n)"))
	if err == nil || !strings.Contains(err.Error(), "division by zero") {
		n.t.Fatalf("the build of an index on %s: %v", table, err)
	}
}

// holdIndexBuild stops a build on a table of act at its last row, until finish lets it succeed.
func (n *node) holdIndexBuild(table, kind string) (finish func()) {
	n.t.Helper()
	n.exec(`CREATE FUNCTION slow(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN
		IF n = 1000 THEN PERFORM pg_sleep(1000); END IF; RETURN n; EXCEPTION WHEN query_canceled THEN RETURN n; END $$`)
	outcome := make(chan error, 1)
	go func() {
		_, err := n.try(fmt.Sprintf("CREATE INDEX CONCURRENTLY ON %s USING "+kind, table, "slow(n)"))
		outcome <- err
	}()

	const sleeping = " FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
	n.awaitValue("SELECT count(*)"+sleeping, "1")
	return func() {
		n.exec("SELECT pg_cancel_backend(pid)" + sleeping)
		must(n.t, <-outcome)
	}
}

// addHarmlessLinks links a certificate, the logs and the temporary files.
func (n *node) addHarmlessLinks() {
	n.sh("cd " + n.dir + `; install -d -o postgres log pgsql_tmp; echo certificate >server.crt
ln -s "$PWD/log" "$PWD/server.crt" "$data"; ln -s "$PWD/pgsql_tmp" "$data/base"`)
}

// moveBehindLink moves a part of the data elsewhere, and leaves a link. It is atomic, so the server may run.
func (n *node) moveBehindLink(name string) (undo func()) {
	n.t.Helper()
	path := filepath.Join(n.spec.DataDirectory, name)
	target := filepath.Join(n.dir, "space", strings.ReplaceAll(name, "/", "-"))
	exchange := func() { must(n.t, unix.Renameat2(unix.AT_FDCWD, path, unix.AT_FDCWD, target, unix.RENAME_EXCHANGE)) }

	must(n.t, os.Symlink(target, target))
	exchange()
	return exchange
}

func (n *node) pathOf(table string) string {
	return n.exec("SELECT pg_relation_filepath('" + table + "')")
}

// wantIntact expects a verification to pass. Only a standby's own link to data may keep it from reading everything.
func (n *node) wantIntact() {
	n.t.Helper()
	state := n.verify()
	passed := slices.Contains([]string{"", "UnreplicatedData", "LinkedData"}, state.Reason)
	skippedLink := state.Reason == "NotVerified" && strings.Contains(state.Message, "behind the symbolic links")
	if !state.Ready || !passed && !skippedLink {
		n.t.Errorf("the intact copy on %s reports %+v", n.name, state)
	}
}

// users draws the ordinary actions and layouts of a scenario. It has its own source, so that a seed keeps its faults.
type users struct {
	random *rand.Rand
	tables int
	// removeLink undoes the link to data, if there is one.
	removeLink func()
}

func (u *users) work(primary *node) {
	for range 3 {
		u.tables++
		action := pick(u.random, ordinaryActions...)
		primary.t.Logf("step: %s", action)
		primary.act(fmt.Sprint("w", u.tables), action)
	}
}

// begin arranges and uses undamaged copies, of which the first is the primary, and verifies them.
func (u *users) begin(nodes []*node) {
	primary := nodes[0]
	for _, n := range nodes {
		if u.random.IntN(2) == 0 {
			n.t.Logf("step: harmless links on %s", n.name)
			n.addHarmlessLinks()
		}
	}

	if u.random.IntN(3) == 0 {
		n := pick(u.random, nodes...)
		file := primary.pathOf("t")
		name := pick(u.random, file, filepath.Dir(file), "pg_xact")
		n.t.Logf("step: %s on %s moves behind a link", name, n.name)
		u.removeLink = n.moveBehindLink(name)
	}

	u.work(primary)
	primary.act("indexed", "ANALYZE @")
	if kind := pick(u.random, indexKinds...); u.random.IntN(2) == 0 {
		primary.failIndexBuild("indexed", kind)
	} else {
		defer primary.holdIndexBuild("indexed", kind)()
	}

	flush(primary, nodes[1:]...)
	each((*node).wantIntact, primary, pick(u.random, nodes[1:]...))
}
