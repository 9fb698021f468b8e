package postgresql

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func makeLink(t *testing.T, target, link string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(link), 0o755), os.Symlink(target, link)); err != nil {
		t.Fatal(err)
	}
}

func TestOnlyLinksToDataAreReported(t *testing.T) {
	for wantReport, names := range map[bool]string{
		true: `base base/5 base/5/7 base/5/7.1 base/5/7_init base/5/pg_filenode.map global global/1262 pg_xact pg_xact/000A
			pg_multixact/members pg_twophase pg_logical pg_tblspc/9/PG_15_1 pg_tblspc/9/PG_15_1/5 pg_tblspc/9/PG_15_1/5/7`,
		false: `pg_wal pg_tblspc/10 server.crt log dumps/1 postgresql.conf pg_stat_tmp pg_subtrans pg_replslot base/pgsql_tmp
			base/orders base/5/t3_7 base/5/7_fsm pg_tblspc/9/README pg_tblspc/9/PG_14_1/5 pg_tblspc/9/PG_15_1/pgsql_tmp`,
	} {
		for name := range strings.FieldsSeq(names) {
			i := testInstance(t)
			link := filepath.Join(i.spec.DataDirectory, name)
			makeLink(t, t.TempDir(), i.spec.DataDirectory+"/pg_tblspc/9")
			makeLink(t, t.TempDir(), link)

			if err := i.checkLinks(); (err != nil) != wantReport || wantReport && !strings.Contains(err.Error(), link+":") {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

func TestLinkToAnUnloggedTableIsHarmless(t *testing.T) {
	i := testInstance(t)
	writeFiles(t, i.spec.DataDirectory, map[string]string{"base/5/7_init": ""})
	makeLink(t, "elsewhere", i.spec.DataDirectory+"/base/5/7.1")

	if err := i.checkLinks(); err != nil {
		t.Error(err)
	}
}

// The tablespace link of a fetched backup leads to the live tablespace, whose own links do not matter to the restore.
func TestRestoreRefusesOnlyTheLinksOfTheBackup(t *testing.T) {
	j := &restoreJob{staged: *testInstance(t).server}
	live := volume{Path: t.TempDir()}
	j.staged.covered = []volume{live}
	makeLink(t, live.Path, j.staged.spec.DataDirectory+"/pg_tblspc/9")
	makeLink(t, "elsewhere", live.Path+"/PG_15_1/5")
	makeLink(t, "elsewhere", live.staged(restoredCopy)+"/PG_15_1/6")

	err := j.checkRestoredVolumes()
	if err == nil || !strings.Contains(err.Error(), "PG_15_1/6") || strings.Contains(err.Error(), "PG_15_1/5") {
		t.Errorf("got %v", err)
	}
}

func TestBaseBackupThatSkippedDataIsIncomplete(t *testing.T) {
	for path, complete := range map[string]bool{
		"./base/5": false, "./pg_xact": false, "/srv/my disk/PG_15_1/5/7": false,
		"./server.crt": true, "./log": true, "/srv/disk/PG_15_1/notes": true,
	} {
		err := checkNothingSkipped(`WARNING:  skipping special file "` + path + "\"\n1/2 kB (50%)\n")
		if (err == nil) != complete {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestLinksLeadRootOnlyToTheServersFiles(t *testing.T) {
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"file": ""})
	makeLink(t, "file", dir+"/link")

	for path, uid := range map[string]int{dir + "/link": os.Geteuid() + 1, dir: os.Geteuid()} {
		if file, err := openServerFile(path, account{uid: uid}); err == nil {
			file.Close()
			t.Errorf("%s was opened for the user %d", path, uid)
		}
	}
}
