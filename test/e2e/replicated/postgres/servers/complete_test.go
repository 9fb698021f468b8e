package servers

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

const corruptPage = "echo garbage | dd bs=4000 seek=1 conv=notrunc of="

func (n *node) wantVerdict(reason, text string, ready bool) {
	n.t.Helper()
	if state := n.verify(); state.Reason != reason || !strings.Contains(state.Message, text) || state.Ready != ready {
		n.t.Errorf("got %+v, want %s about %q, and ready %t", state, reason, text, ready)
	}
}

func TestLinkedDataBlocksOnlyNewCopies(t *testing.T) {
	a, b := newPair(t, ownVolumes)
	each((*node).addHarmlessLinks, a, b)
	links := []string{filepath.Dir(a.pathOf("pg_class")), a.pathOf("t"), "pg_xact"}
	var undo []func()
	for _, name := range links {
		undo = append(undo, a.moveBehindLink(name))
	}

	a.commitRows()
	a.restartAgent() // it looks for links soon after its start
	b.wantVerdict("", "", true)

	b.reinitialize()
	for _, name := range links {
		a.awaitMessage("LinkedData", name)
		b.awaitMessage("RepairBlocked", name)
	}
	if b.freshState().Ready {
		t.Error("a standby without data is ready")
	}

	for _, removeLink := range undo {
		removeLink()
	}
	a.admit(b)
	a.crash()
	b.promote()
	b.awaitValue(countQuery, "1000")
}

func TestLinkMadeDuringACopyIsNoticed(t *testing.T) {
	a, b := newPair(t, oneDirectory)
	a.commitRows()
	checkpointer := fmt.Sprint(a.auxiliary("checkpointer"))
	a.sh("kill -STOP " + checkpointer)
	b.reinitialize()
	a.awaitValue("SELECT count(*) FROM pg_stat_progress_basebackup", "1")

	a.moveBehindLink(a.pathOf("t"))
	a.sh("kill -CONT " + checkpointer)
	b.awaitMessage("RepairBlocked", a.pathOf("t"))
	b.sh(`test ! -e "$data"`)
}

func TestRewindFromALinkedPrimaryIsComplete(t *testing.T) {
	a, b := newPair(t, oneDirectory)
	a.commitRows()
	b.moveBehindLink(filepath.Dir(a.pathOf("t")))
	failDuringCommit(a, b)

	a.boot()
	b.admit(a)
	a.wantVerdict("", "", true)
	a.awaitValue(countQuery, "1000")
}

// Earlier versions made such copies of a primary with a link.
func TestStandbyWithoutADatabaseIsUnfit(t *testing.T) {
	a, b := newPair(t, ownVolumes)
	a.exec("DROP TABLE t", "CHECKPOINT", "CREATE DATABASE intact TEMPLATE app TABLESPACE space",
		"CREATE TABLE setting AS SELECT 1")
	flush(a, b)

	b.sh("rm " + b.fileOf("setting"))
	b.wantVerdict("DataDamaged", "app.public.setting", false)

	b.sh(`rm -r "$data"/` + filepath.Dir(a.pathOf("pg_class")))
	b.wantVerdict("DataDamaged", "the database app", false)
}

func TestOrdinaryActionsAreNoDamage(t *testing.T) {
	a, b := newPair(t, oneDirectory)
	for n, action := range ordinaryActions {
		a.act(fmt.Sprint("w", n), action)
	}
	for _, kind := range indexKinds {
		a.failIndexBuild("w0", kind)
	}
	defer a.holdIndexBuild("w0", indexKinds[2])()

	flush(a, b)
	each((*node).wantIntact, a, b)
}

func TestVerificationReportsTheWorstResult(t *testing.T) {
	a, b := newPair(t, oneDirectory)
	a.commitRows()
	a.exec("ALTER TABLE t SET (autovacuum_enabled = off)", "CREATE INDEX short ON t (v)", "CREATE INDEX garbled ON t (v)",
		"CREATE TABLE u WITH (autovacuum_enabled = off) AS TABLE t")
	flush(a, b)

	b.sh("truncate -s 8192 " + b.fileOf("short") + "; " + corruptPage + b.fileOf("garbled"))
	if state := b.verify(); state.Reason != "DataDamaged" || !state.Ready || strings.Contains(state.Message, "failed") {
		t.Errorf("with damaged indexes: %+v", state)
	}

	// The comparison of one file fails from now on.
	a.sh("chown root " + a.fileOf("garbled"))
	b.sh(corruptPage + b.fileOf("t"))
	b.wantVerdict("DataDamaged", "app.public.t ", false)

	a.sh("truncate -s 8192 " + a.fileOf("u"))
	b.wantVerdict("CopiesDiffer", "on this standby app.public.t ", false)
}
