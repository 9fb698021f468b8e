package servers

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/restore"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/resourcetype"
	pg "github.com/quorate/quorate/test/internal/replicatedpg"
)

const (
	asPostgres = "setpriv --reuid=postgres --regid=postgres --clear-groups "
	// REPO stands for the directory of the backups. The file full makes the archive fail.
	acceptsDuplicates = "test ! -e REPO/full && { cmp -s %p REPO/wal/%f || { test ! -e REPO/wal/%f && cp %p REPO/wal/%f.new && mv REPO/wal/%f.new REPO/wal/%f; }; }"
	refusesDuplicates = "test ! -e REPO/full && test ! -f REPO/wal/%f && cp %p REPO/wal/%f"
)

func (n *node) repo(text string) string {
	return strings.ReplaceAll(text, "REPO", filepath.Join(filepath.Dir(n.dir), "repo"))
}

// newArchived is newReplicated with a WAL archive.
func newArchived(t *testing.T, command string) (a, b, c *node) {
	t.Helper()
	a, b, c = newCluster(t)
	a.sh(a.repo("install -d -o postgres REPO REPO/wal"))
	each(func(n *node) {
		n.setParameter("archive_mode", "on")
		n.setParameter("archive_command", n.repo(command))
		n.setParameter("max_slot_wal_keep_size", "512MB")
		n.restoreWith(`cp -a REPO/base/. "$PGDATA"`, "cp REPO/wal/%f %p")
	}, a, b, c)
	a.set(func() { a.goal.Create = true })
	a.promote()
	a.exec("CREATE TABLE t (v text)")
	a.admit(b, c)
	each(func(n *node) {
		n.awaitValue("SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'quorate__archive'", "1")
	}, b, c)
	return a, b, c
}

func (n *node) restoreWith(base, wal string) {
	n.set(func() {
		n.spec.Restore = &v1alpha1.PostgreSQLRestore{BaseBackupCommand: n.repo(base), WALCommand: n.repo(wal)}
	})
}

func (n *node) baseBackup() {
	n.t.Helper()
	n.sh(n.repo(fmt.Sprintf(asPostgres+"pg_basebackup -h %s/run-postgresql/1/socket -p %d -D REPO/base -c fast --no-sync", n.dir, n.spec.Port)))
}

// insertSegment commits a row, completes its segment, and returns the segment's name.
func (n *node) insertSegment(value string) string {
	n.t.Helper()
	n.insert(value)
	return n.exec("SELECT pg_walfile_name(pg_switch_wal() - 1)")
}

func (n *node) awaitArchive(failing bool) *v1alpha1.ArchiveStatus {
	n.t.Helper()
	return n.await(fmt.Sprint("archive failing: ", failing), func(s resourcetype.InstanceState) bool {
		return s.Archive != nil && s.Archive.Failing == failing
	}).Archive
}

func (n *node) prepareRestore(request restore.Request) *v1alpha1.RestoreStatus {
	n.t.Helper()
	request.ID = rand.Text()
	n.set(func() { n.goal.PrepareRestore = request.String() })
	return n.await("the end of the restore", func(s resourcetype.InstanceState) bool {
		return s.Restore != nil && s.Restore.ID == request.ID && s.Restore.Phase != v1alpha1.RestorePreparing
	}).Restore
}

// restoreTo makes n the primary with the data of a time, and expects these rows on all nodes.
func (n *node) restoreTo(at time.Time, want string, others ...*node) {
	n.t.Helper()
	if status := n.prepareRestore(restore.Request{Time: at.UTC()}); status.Phase != v1alpha1.RestorePrepared {
		n.t.Fatalf("%+v", status)
	}
	each((*node).demote, append(others, n)...)
	n.set(func() { n.goal.Forced, n.goal.ApplyRestore = true, true })
	n.promote()
	n.set(func() { n.goal.ApplyRestore = false })
	each(func(o *node) { o.set(func() { o.goal.Restored = true }) }, others...)
	n.admit(others...)
	each(func(o *node) { o.set(func() { o.goal.Restored = false }); o.awaitRows(want) }, append(others, n)...)
}

func TestArchiveHasNoGapAfterAMove(t *testing.T) {
	a, b, c := newArchived(t, "sleep 2; "+refusesDuplicates)
	a.baseBackup()
	a.insert("1")
	segment := a.exec("SELECT pg_walfile_name(pg_current_wal_lsn())")
	a.demote()
	b.promote(a, c)
	b.admit(a, c)
	b.insert("2")
	b.awaitShell(b.repo("test -f REPO/wal/" + segment))
	c.restoreTo(time.Time{}, "1 2", a, b)
}

// The archive is full for longer than wal_keep_size lasts. The primary then dies for good, and its successor's copy of one segment is damaged.
func TestArchiveHasNoGapAfterAFailover(t *testing.T) {
	a, b, c := newArchived(t, acceptsDuplicates)
	a.baseBackup()
	a.sh(a.repo("touch REPO/full"))
	spot := a.exec(pg.WALSpot)
	a.exec("CREATE TABLE filler AS SELECT generate_series(1, 1000)")
	var last string
	for _, value := range strings.Fields("1 2 3 4 5 6") {
		last = a.insertSegment(value)
		each(func(n *node) { n.exec("CHECKPOINT") }, a, b, c)
	}
	if status := a.awaitArchive(true); !strings.Contains(status.Message, "free space") {
		t.Errorf("%+v", status)
	}
	a.insert("7")
	b.sh(pg.ZeroWAL(spot))
	a.crash()
	b.promote(c)
	b.admit(c)
	b.awaitArchive(true)
	b.sh(b.repo("rm REPO/full"))
	b.insertSegment("8")
	b.awaitShell(b.repo("test -f REPO/wal/" + last))
	b.awaitArchive(false)
	c.restoreTo(time.Time{}, "1 2 3 4 5 6 7 8", b)
}

// The primary archives a segment and dies before its standbys learn that.
func TestArchiveGoesOnAfterARefusedDuplicate(t *testing.T) {
	a, b, c := newArchived(t, refusesDuplicates)
	a.exclusively(func() { a.off = true })
	segment := a.insertSegment("1")
	a.insert("2")
	a.awaitValue("SELECT last_archived_wal FROM pg_stat_archiver", segment)
	a.crash()
	b.promote(c)
	b.admit(c)
	b.await("a warning", func(s resourcetype.InstanceState) bool {
		return s.Archive != nil && !s.Archive.Failing && strings.Contains(s.Archive.Message, segment)
	})
	b.awaitShell(b.repo("test -f REPO/wal/" + b.insertSegment("3")))
}

// The first restore goes too far back. The second needs the timeline that the first has abandoned, and the third the second's.
func TestRestoreSeveralTimes(t *testing.T) {
	a, b, c := newArchived(t, acceptsDuplicates)
	a.baseBackup()
	a.insert("1")
	first := time.Now()
	a.insert("2")
	second := time.Now()
	a.insert("3")
	b.restoreTo(first, "1", a, c)
	each(func(n *node) { n.wantKept(rowsQuery, "1 2 3") }, a, b, c)
	b.insert("x")
	b.restartAgent()
	b.await("no second restore", func(s resourcetype.InstanceState) bool {
		return s.Restore != nil && s.Restore.Phase == v1alpha1.RestoreApplied
	})
	b.restoreTo(second, "1 2", a, c)
	b.insert("y")
	c.restoreTo(time.Now(), "1 2 y", a, b)
}

func TestRestoreOfBadBackupsChangesNothing(t *testing.T) {
	a, b, c := newArchived(t, acceptsDuplicates)
	early := time.Now()
	a.insert("0")
	a.baseBackup()
	a.insertSegment("1")
	missing := a.insertSegment("2")
	a.awaitShell(a.repo("test -f REPO/wal/" + a.insertSegment("3")))
	inode := b.inode()
	fails := func(at time.Time, want string) {
		t.Helper()
		status := b.prepareRestore(restore.Request{Time: at.UTC()})
		if t.Log(status.Message); status.Phase != v1alpha1.RestoreFailed || !strings.Contains(status.Message, want) {
			t.Errorf("%+v, want %q", status, want)
		}
		b.sh(`test ! -e "$data.quorate/restore"`)
	}
	fails(early, "not before the target")
	a.sh(a.repo("rm REPO/wal/" + missing))
	fails(time.Now(), "put the next segment back")
	fails(time.Time{}, missing)
	b.restoreWith(`cp -a REPO/base/. "$PGDATA"`, "cp REPO/typo/%f %p")
	fails(time.Time{}, "walCommand")
	b.restoreWith(a.sh("command -v initdb")+" --no-sync", "false")
	fails(time.Time{}, "another database")
	b.restoreWith("true", "false")
	fails(time.Time{}, "has not put a backup")
	b.restoreWith("cat REPO/absent.tar", "false")
	fails(time.Time{}, "absent.tar")
	a.insert("4")
	each(func(n *node) { n.awaitRows("0 1 2 3 4") }, a, b, c)
	if b.inode() != inode {
		t.Error("the data directory was replaced")
	}
}

func TestRestoreByHandIsRefusedAndKept(t *testing.T) {
	a, b, c := newArchived(t, acceptsDuplicates)
	a.baseBackup()
	a.insert("1")
	a.crash()
	a.sh(a.repo(`rm -r "$data"; cp -a REPO/base "$data"; touch "$data/recovery.signal"`))
	before := a.listing()
	a.boot()
	if err := a.tryPromote(b, c); err == nil || !strings.Contains(err.Error(), "restore-database") {
		t.Fatalf("promotion: %v", err)
	}
	b.promote(c)
	a.follow(b)
	a.awaitReason(v1alpha1.InstanceReasonForeignData)
	b.awaitRows("1")
	if a.listing() != before {
		t.Error("the directory was changed")
	}
}

// Debian's pgBackRest supports only the versions of its time, so the name keeps this test out of the runs on other programs.
func TestPgBackRest(t *testing.T) {
	need.Test(t, need.Programs("pgbackrest"))
	const tool = "pgbackrest --config=REPO/conf --stanza=db "
	a, b, c := newArchived(t, tool+"--pg1-path=$PWD archive-push %p")
	must(t, os.WriteFile(a.repo("REPO/conf"), []byte(a.repo("[global]\nrepo1-path=REPO\nlock-path=REPO\nlog-level-file=off\nstart-fast=y\ncompress-type=lz4\n")), 0o644))
	for _, command := range []string{"stanza-create", "backup"} {
		a.sh(a.repo(fmt.Sprintf(asPostgres+tool+`--pg1-path="$data" --pg1-port=%d --pg1-socket-path=%s/run-postgresql/1/socket `+command, a.spec.Port, a.dir)))
	}
	a.insert("1")
	a.demote()
	b.promote(a, c)
	b.admit(a, c)
	b.exec("SELECT pg_sleep(2)") // pgBackRest compares whole seconds
	b.insert("2")
	target := time.Now()
	b.insert("3")
	if _, err := b.try("ALTER SYSTEM SET synchronous_commit = off"); err == nil {
		t.Error("ALTER SYSTEM works")
	}
	c.restoreWith(tool+`--pg1-path="$PGDATA" --type=time --target="$QUORATE_RESTORE_TIME" restore`, tool+`--pg1-path="$PWD" archive-get %f %p`)
	c.restoreTo(target, "1 2", a, b)
}

func TestArchiveLetsAStandbyMissTwoPromotionsInOneSegment(t *testing.T) {
	a, b, c := newArchived(t, acceptsDuplicates)
	c.crash()
	a.require(b)
	a.insert("1")
	a.demote()
	b.promote(a)
	b.admit(a)
	b.insert("2")
	b.crash()
	a.promote()
	c.boot()
	a.admit(c)
	c.awaitRows("1 2")
	c.sh("grep 'has already been removed' " + c.dir + "/run/logs/*.log") // otherwise the test shows nothing
	if c.copies() != 1 {
		t.Error("the standby took a full copy")
	}
}

// The stale node knows nothing of the timeline that the others have archived. They are down, so only the archive shows it.
func TestArchiveGoesOnAfterAForcedPromotion(t *testing.T) {
	a, b, c := newArchived(t, acceptsDuplicates)
	a.baseBackup()
	a.insert("1")
	each((*node).crash, a, c)
	b.promote()
	b.awaitShell(b.repo("test -f REPO/wal/" + b.insertSegment("abandoned")))
	b.crash()
	c.boot()
	c.awaitRows("1")
	c.set(func() { c.goal.Forced = true })
	c.promote()
	c.insert("2")
	c.restoreTo(time.Time{}, "1 2")
}
