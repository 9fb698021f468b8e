package servers

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	pg "github.com/quorate/quorate/test/internal/replicatedpg"
)

const acknowledgedCount = countQuery + " WHERE v <> 'doomed'"

func (n *node) fileOf(table string) string {
	return `"$data/` + n.exec("SELECT pg_relation_filepath('"+table+"')") + `"`
}

// The former primary's WAL ends after that of its standby, but lacks the last commits.
func TestRewrittenWALIsNoProof(t *testing.T) {
	t.Parallel()
	const writeMore = unlock + `echo "CREATE TABLE more AS SELECT generate_series(1, 5000)" | ` +
		asPostgres + `postgres --single -D "$data" app`
	for name, rewrite := range map[string]func(spot string) string{
		"reset":       func(string) string { return resetWAL + startByHand },
		"removed":     func(string) string { return `rm "$data"/pg_wal/0*; ` + resetWAL + startByHand },
		"overwritten": func(spot string) string { return pg.ZeroWAL(spot) + "; " + writeMore },
	} {
		for _, forced := range []bool{false, true} {
			if forced && name == "removed" { // PostgreSQL cannot start it as a standby
				continue
			}
			t.Run(fmt.Sprint(name, " forced=", forced), func(t *testing.T) {
				a, b := newPair(t, oneDirectory)
				spot := a.commitRows()
				each((*node).crash, a, b)
				a.sh(rewrite(spot))
				each((*node).boot, a, b)
				if forced {
					a.set(func() { a.goal.Forced = true })
					a.promote()
					b.follow(a)
					b.awaitReason(v1alpha1.InstanceReasonDiverged)
				} else {
					a.wantRefusal(b)
					b.promote(a)
				}
				b.awaitValue(countQuery, "1000")
			})
		}
	}
}

func TestRewindFromADamagedPrimaryCanBeUndone(t *testing.T) {
	a, b := newPair(t, ownVolumes)
	a.commitRows()
	flush(a, b)
	b.sh("truncate -s 0 " + b.fileOf("t"))
	failDuringCommit(a, b)
	a.boot()
	b.admit(a)
	state := a.verify()
	store, entries := a.kept()
	if state.Reason != "CopiesDiffer" || len(entries) != 1 || entries[0].Expires() {
		t.Fatalf("state %+v, kept %+v", state, entries)
	}
	a.wantKept(acknowledgedCount, "1000")

	a.crash()
	_, err := store.Restore(t.Context(), entries[0].ID)
	must(t, err)
	a.boot()
	a.follow(b)
	a.awaitMessage(v1alpha1.InstanceReasonDiverged, "restored from kept data")
	b.demote()
	a.set(func() { a.goal.Forced = true })
	a.promote()
	b.follow(a)
	b.awaitReason(v1alpha1.InstanceReasonDiverged)
	b.reinitialize()
	a.admit(b)
	b.awaitValue(acknowledgedCount, "1000")
	b.sh(`test "$(readlink "$data/pg_wal")" = ` + b.dir + "/wal/db")
}

// The kept copy has pages that are rightly gone: those of unacknowledged rows, and of vacuumed and dropped tables.
func TestKeptDataExpiresOnlyAfterAVerification(t *testing.T) {
	a, b := newPair(t, ownVolumes)
	a.commitRows()
	a.exec("CREATE TABLE queue AS TABLE t", "CREATE TABLE dropped AS TABLE t", "CHECKPOINT")
	inode := a.inode()
	failDuringCommit(a, b)
	b.exec("DELETE FROM queue", "VACUUM queue", "DROP TABLE dropped")
	a.boot()
	b.admit(a)
	if _, entries := a.kept(); len(entries) != 1 || entries[0].Expires() || a.inode() != inode {
		t.Fatalf("rewound: %t, kept %+v", a.inode() == inode, entries)
	}
	b.exec("CREATE TABLE unflushed AS TABLE t", "CREATE INDEX ON unflushed (v)")
	state := a.verify()
	if _, entries := a.kept(); state.Reason != "" || !entries[0].Expires() {
		t.Errorf("state %+v, kept %+v", state, entries)
	}
}

func TestVerificationFindsDamagedTables(t *testing.T) {
	a, b := newPair(t, oneDirectory)
	a.commitRows()
	a.exec("ALTER TABLE t SET (autovacuum_enabled = off)")
	flush(a, b)
	file := a.fileOf("t")
	for _, c := range []struct {
		victim         *node
		script, reason string
	}{
		{a, "truncate -s 8192 ", "CopiesDiffer"},
		{b, "rm ", "DataDamaged"},
		{b, "dd if=/dev/zero bs=8192 seek=1 count=1 conv=notrunc of=", "DataDamaged"},
		{b, "echo garbage | dd bs=4000 seek=1 conv=notrunc of=", "DataDamaged"},
	} {
		c.victim.sh("cp -p " + file + ` "$data.saved"; ` + c.script + file)
		state := b.verify()
		if state.Reason != c.reason || !strings.Contains(state.Message, "app.public.t") || state.Ready != (c.victim == a) {
			t.Errorf("%s on %s: %+v", c.script, c.victim.name, state)
		}
		c.victim.sh(`cp -p "$data.saved" ` + file)
	}
	b.reinitialize()
	b.await("ready", isReadyReplica)
	b.reinitialize() // a healthy standby that streams
	b.await("ready", isReadyReplica)
	b.wantKept(countQuery, "1000")
}

func TestRepairsSpareForeignFiles(t *testing.T) {
	a, b := newPair(t, oneDirectory)
	a.commitRows()
	failDuringCommit(a, b)
	a.sh(`cd "$data"; mkdir dumps log mnt; echo dump >dumps/1; echo crashed >log/server; echo saved >global/1262.bak
mount -t tmpfs tmpfs mnt; touch mnt/file`)
	t.Cleanup(func() { a.sh(`umount "$data/mnt" || true`) })
	b.sh(`cd "$data"; mkdir log; echo other >log/server; install -m 600 /dev/null postgresql.conf.bak`)
	a.boot()
	a.follow(b)
	a.awaitMessage("RepairBlocked", "postgresql.conf.bak on node-b")
	b.sh(`rm "$data/postgresql.conf.bak"`)
	a.awaitMessage("RepairBlocked", "data/mnt")
	a.awaitValue(countQuery, "1500")
	a.sh(`test -f "$data/mnt/file"; umount "$data/mnt"`)
	b.admit(a)
	a.reinitialize()
	a.await("ready", isReadyReplica)
	const held = `$(dirname $(grep -l '"hold": *true' "$data.quorate"/kept/*/entry.json))`
	a.sh(`grep -x dump "$data/dumps/1"; grep -rx crashed ` + held + "; grep -rx saved " + held)
}

// mount puts a directory of a stopped node on a file system of its own, and returns where else that is mounted.
func (n *node) mount(name, size string) (disk string) {
	dir := n.dir + "/" + name
	disk = dir + ".disk"
	n.t.Cleanup(func() { n.sh("umount -l " + disk + " " + dir + " || true") })
	n.sh(fmt.Sprintf(`mkdir %s; mount -t tmpfs -o mode=755,size=%s tmpfs %[1]s; mv %[3]s/* %[1]s; mount --bind %[1]s %[3]s`,
		disk, size, dir))
	return disk
}

func TestRepairWaitsForRoom(t *testing.T) {
	a, b := newPair(t, oneDirectory)
	a.commitRows()
	failDuringCommit(a, b)
	disk := a.mount("srv", a.sh(`echo $(($(du -sm "$data" | cut -f1) + 6))m`))
	a.boot()
	a.follow(b)
	a.awaitMessage("RepairBlocked", "MiB free")
	b.insert("served meanwhile")
	a.sh("mount -o remount,size=200m " + disk)
	b.admit(a)
	a.wantKept(countQuery, "1500")
}

func TestMissingVolumesAreAwaited(t *testing.T) {
	a, b := newPair(t, ownVolumes)
	a.commitRows()
	for _, name := range []string{"wal", "space", "srv"} {
		dir := b.dir + "/" + name
		b.crash()
		disk := b.mount(name, "200m")
		b.boot()
		b.awaitShell(`grep -q '"mount":"` + dir + `"' ` + b.stateDir() + "/copy.json")
		b.crash()
		b.sh("umount " + dir)
		b.boot()
		b.follow(a)
		b.awaitMessage("VolumeMissing", dir)
		if b.tryPromote() == nil || b.sh("ls -A "+dir) != "" {
			t.Fatalf("%s was promoted or refilled without %s", b.name, dir)
		}
		b.sh("mount --bind " + disk + " " + dir)
		b.follow(a)
		b.await("ready", isReadyReplica)
	}
	b.crash()
	b.sh("umount " + b.dir + "/space")
	b.boot()
	b.follow(a)
	b.awaitReason("VolumeMissing")
	b.reinitialize()
	b.awaitMessage("RepairBlocked", "needs an empty directory")
	b.sh("install -d -o postgres " + b.dir + "/space/db")
	b.awaitValue(countQuery, "1000")
}

// awaitStored waits until the node's record includes all commits of the primary.
func (n *node) awaitStored(primary *node) {
	end := primary.exec("SELECT pg_current_wal_flush_lsn() - '0/0'")
	n.awaitShell(`test $(grep -oP '"offset":\K\d+' ` + n.stateDir() + "/copy.json) -ge " + end)
}

// An old copy appears at the path of both running standbys, as when a volume is mounted late.
func TestStaleCopiesDoNotConfirmEachOther(t *testing.T) {
	nodes := newSmall(t, 3, oneDirectory)
	a, b, c := nodes[0], nodes[1], nodes[2]
	each(func(n *node) { n.crash(); n.sh(pg.TakeSnapshot); n.boot(); n.follow(a) }, b, c)
	a.commitRows()
	each(func(n *node) { n.awaitStored(a) }, b, c)
	a.crash()
	each(func(n *node) { n.exclusively(func() { n.sh(pg.RevertToSnapshot) }); n.awaitValue(countQuery, "0") }, b, c)
	b.wantRefusal(a, c)
	c.wantRefusal(a, b)
	a.boot()
	a.promote(b, c)
	a.admit(b, c)
	b.awaitValue(countQuery, "1000")
}

func TestMovedDirectoryIsNoPromotion(t *testing.T) {
	_, b := newPair(t, ownVolumes)
	b.exclusively(func() { b.sh(`mv "$data" "$data.moved"`) })
	if state := b.await("ready", isReadyReplica); state.Reason == v1alpha1.ProblemStrayCopyStopped || b.copies() != 2 {
		t.Errorf("%d copies, %+v", b.copies(), state)
	}
}

// The command extracts the tablespace to the directory that the running primary uses.
func TestRestoreWithVolumes(t *testing.T) {
	a, b := newPair(t, ownVolumes)
	a.sh(a.repo("install -d -o postgres REPO REPO/wal"))
	a.setParameter("archive_mode", "on")
	a.setParameter("archive_command", a.repo(acceptsDuplicates))
	a.restoreWith("tar xf REPO/base/base.tar; tar xf REPO/base/[0-9]*.tar -C "+a.dir+"/space/db", "cp REPO/wal/%f %p")
	a.demote()
	a.promote(b)
	a.admit(b)
	a.insert("1")
	a.sh(a.repo(fmt.Sprintf(asPostgres+"pg_basebackup -h %s/run-postgresql/1/socket -p %d -D REPO/base -Ft -c fast",
		a.dir, a.spec.Port)))
	a.insert("2")
	target := time.Now()
	a.insert("3")
	flush(a, b)
	a.restoreTo(target, "1 2", b)
	for _, n := range []*node{a, b} {
		n.wantKept(rowsQuery, "1 2 3")
		n.sh(`test "$(readlink "$data/pg_wal")" = ` + n.dir + "/wal/db")
	}
}

// pg_rewind would delete the other files in the directories of the WAL and the tablespace.
func TestRepairOfSharedVolumes(t *testing.T) {
	a, b := newPair(t, ownVolumes)
	a.commitRows()
	failDuringCommit(a, b)
	const others = " wal/db/lost+found space/db/PG_12_201909212"
	a.sh("cd " + a.dir + "; install -d -o postgres" + others)
	a.boot()
	b.admit(a)
	if state := a.verify(); state.Reason != "" {
		t.Errorf("%+v", state)
	}
	a.sh("cd " + a.dir + "; ls" + others)
	a.wantKept(countQuery, "1500")
	a.awaitValue(countQuery, "1000")
}
