package postgresql

import (
	"encoding/binary"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/restore"
	"github.com/quorate/quorate/internal/testsupport/need"
)

// writeDatabase makes a directory look like a database that initdb has created at that time, and returns its identifier.
func writeDatabase(t *testing.T, dir string, version int, created time.Time) string {
	t.Helper()
	id := uint64(created.Unix()) << 32
	control := binary.NativeEndian.AppendUint64(nil, id)
	writeFiles(t, dir, map[string]string{"PG_VERSION": fmt.Sprintln(version), controlFile: string(control)})
	return fmt.Sprint(id)
}

func TestRollbackNeedsTheDataOfTheLastUpgrade(t *testing.T) {
	need.Test(t, need.Root)
	trial, later := time.Now().Add(-time.Minute), time.Now().AddDate(0, 3, 0)
	for name, c := range map[string]struct {
		named   bool
		present time.Time
		want    string
	}{
		"the last upgrade":                     {true, trial, "<nil>"},
		"a trial":                              {true, later, "another upgrade"},
		"the last upgrade of an older release": {false, trial, "<nil>"},
		"a trial of an older release":          {false, later, "another upgrade"},
	} {
		i := testInstance(t)
		data := i.spec.DataDirectory
		writeDatabase(t, data, 15, trial.AddDate(-1, 0, 0))
		request := kept.Request{Paths: []string{data}, Key: upgradeKey, Hold: true}
		if c.named {
			request.Successor = writeDatabase(t, t.TempDir(), 18, trial)
		}
		if err := i.makeWorkDir(); err != nil {
			t.Fatal(err)
		}
		if _, err := i.keptStore(&i.goal).Move(request); err != nil {
			t.Fatal(err)
		}
		writeDatabase(t, data, 18, c.present)

		if _, err := i.beforeUpgrade(&i.goal); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

// convertedUpgrade returns a stopped instance of version 15, for which pg_upgrade has staged a copy of version 18.
func convertedUpgrade(t *testing.T) (*instance, *restoreJob) {
	t.Helper()
	i := testInstance(t)
	i.goal.Wake = func() {}
	i.inst.CgroupRoot = t.TempDir()
	job := &restoreJob{live: *i.server, staged: i.stagedServer(), goal: i.goal, request: restore.Request{Change: restore.Upgrade}}
	job.report(v1alpha1.RestorePrepared, "version 15 to 18")

	writeDatabase(t, i.spec.DataDirectory, 15, time.Now().AddDate(-1, 0, 0))
	if err := i.claim(i.spec.DataDirectory); err != nil {
		t.Fatal(err)
	}
	writeDatabase(t, job.staged.spec.DataDirectory, 18, time.Now())
	return i, job
}

func TestMissingStageReplacesNothing(t *testing.T) {
	need.Test(t, need.Root)
	i, job := convertedUpgrade(t)
	if err := os.RemoveAll(job.staged.spec.DataDirectory); err != nil {
		t.Fatal(err)
	}

	err := i.installStage(t.Context(), restoredCopy, i.keptStore(&i.goal), kept.Request{})

	if err == nil || versionIn(i.spec.DataDirectory) != 15 {
		t.Errorf("got %v, and data of version %d", err, versionIn(i.spec.DataDirectory))
	}
}
