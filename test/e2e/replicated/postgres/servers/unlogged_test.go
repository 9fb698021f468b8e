package servers

import (
	"os"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestUnloggedTables(t *testing.T) {
	a, b, c := newCluster(t)
	const fill = "INSERT INTO u SELECT n, point(n % 97, n % 89) FROM generate_series(1, 20000) n"
	want := func(n *node, rows string) {
		t.Helper()
		for _, where := range []string{"n + 0 > 0", "n > 0", "p <@ box '(0,0),(99,99)'"} {
			if got := n.exec("SET enable_seqscan = off", "SET enable_bitmapscan = off", "SELECT count(*) FROM u WHERE "+where); got != rows {
				t.Fatalf("%s has %s rows with %s, want %s", n.name, got, where, rows)
			}
		}
	}
	a.installDatabase("adopted")
	a.asPostgres("CREATE UNLOGGED TABLE u (n int, p point)\nCREATE INDEX ON u (n)\nCREATE INDEX ON u USING gist (p)\n"+fill+"\n",
		"postgres", "--single", "-D", a.spec.DataDirectory, "-c", "config_file=/dev/null", "app")
	a.set(func() { a.goal.Forced = true })
	a.promote()
	want(a, "20000")
	a.awaitReport(v1alpha1.InstanceReasonUnreplicatedData, "app.public.u")
	a.admit(b, c)

	// A clean stop, and a reboot while the server is a standby.
	a.demote()
	a.awaitRows("adopted")
	a.crash()
	a.boot()
	a.awaitRows("adopted")
	a.promote(b, c)
	a.admit(b, c)
	a.exec(fill)
	want(a, "40000")

	// Offline and online.
	a.exclusively(func() { a.off = true })
	a.demote()
	kind, inst, goal := a.call()
	must(t, kind.StopInstance(t.Context(), inst, goal))
	a.promote(b, c)
	a.boot()
	a.admit(b, c)
	want(a, "40000")

	// After a crash the files may be inconsistent.
	a.crash()
	a.boot()
	a.promote(b, c)
	a.admit(b, c)
	want(a, "0")

	// Old rows do not come back after another node was the primary.
	a.exec(fill)
	a.handOver(b, c)
	want(b, "0")
	b.handOver(a, c)
	want(a, "0")
	if _, err := os.Stat(a.spec.DataDirectory + ".quorate/unlogged"); err == nil {
		t.Error("the saved files remain")
	}
}

func TestUnloggedTablesInATablespace(t *testing.T) {
	nodes := newSmall(t, 3, ownVolumes)
	a, b, c := nodes[0], nodes[1], nodes[2]
	const count = "SELECT count(*) FROM u JOIN w USING (n)"
	a.exec("CREATE UNLOGGED TABLE u (n int PRIMARY KEY) TABLESPACE space", "CREATE UNLOGGED TABLE w (n int)",
		"INSERT INTO u SELECT generate_series(1, 100)", "INSERT INTO w TABLE u")
	a.demote()
	a.promote(b, c)
	a.admit(b, c)
	if got := a.exec(count); got != "100" {
		t.Errorf("%s rows after a clean stop, want 100", got)
	}
	a.handOver(b, c)
	b.handOver(a, c)
	if got := a.exec(count); got != "0" {
		t.Errorf("%s old rows came back after another node was the primary", got)
	}
	a.sh("! find " + a.dir + "/space -name 'pgsql_tmp.quorate.*' | grep .")
}
