package postgresql

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/internal/outside/outsidetest"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/internal/restore"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/cgroup/cgrouptest"
	"github.com/quorate/quorate/pkg/resourcetype"
)

const firstSegment = "000000010000000000000001"

// upgradeHost has the files of a stopped database of version 15. Each contains its version. A model stands for pg_upgrade.
type upgradeHost struct {
	t    *testing.T
	run  *outsidetest.Run
	inst *resourcetype.Instance
	// wal and space are the directories of the WAL and of a tablespace. They are empty if the database has no volumes.
	data, wal, space string
	requests         int
}

func newUpgradeHost(t *testing.T, run *outsidetest.Run, cgroups, layout string) *upgradeHost {
	dir := outsidetest.TempDir(t)
	h := &upgradeHost{t: t, run: run, data: dir + "/data"}
	h.inst = &resourcetype.Instance{
		NodeName: "a", RunDir: dir + "/run", CgroupRoot: cgroups, Resource: resourcetype.Identity{UID: filepath.Base(dir)},
		Spec: fmt.Appendf(nil, `{"postgreSQL": {"version": 18, "dataDirectory": %q}}`, h.data),
	}
	writeDatabase(t, h.data, 15, time.Now().AddDate(-1, 0, 0))

	if layout != "one-directory" {
		h.wal = dir + "/wal"
		h.space = dir + "/space"
		h.must(makeServerDir(h.wal))
		h.must(makeServerDir(h.space))
		h.writeVolumes(h.data, h.wal, "15")
	}
	if layout == "shared-volumes" { // their entries are set aside one by one, as on a mount point
		writeFiles(t, dir, map[string]string{"wal/notes.txt": "", "space/notes.txt": ""})
	}
	h.must(h.agent("").claim(h.data))
	return h
}

func (h *upgradeHost) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *upgradeHost) writeVolumes(data, wal, version string) {
	writeFiles(h.t, wal, map[string]string{firstSegment: version, "0000000100000000000000" + version: version})
	writeFiles(h.t, h.space, map[string]string{"PG_" + version + "_1/5/1": version})
	h.must(os.Mkdir(filepath.Join(data, tablespaceDir), 0o700))
	h.must(os.Symlink(wal, filepath.Join(data, walDir)))
	h.must(os.Symlink(h.space, filepath.Join(data, tablespaceDir, "7")))
}

func (h *upgradeHost) answer(_ context.Context, call outside.Call) (any, error) {
	at := slices.Index(call.Args, "--new-datadir")
	switch {
	case call.Name == "sync":
		return nil, nil
	case at < 0:
		return nil, outsidetest.ErrReal
	case h.space != "" && exists(h.space+"/PG_18_1"):
		return "new cluster tablespace directory already exists", &proc.ExitError{Code: 1}
	}

	writeDatabase(h.t, call.Args[at+1], 18, time.Now())
	if h.space != "" {
		h.writeVolumes(call.Args[at+1], volume{Path: h.wal}.staged(restoredCopy), "18")
	}
	return "", nil
}

// agent returns an instance that remembers nothing.
func (h *upgradeHost) agent(request string) *instance {
	s, err := newServer(h.inst)
	h.must(err)
	return &instance{server: s, memory: &memory{}, goal: resourcetype.Goal{PrepareRestore: request, Wake: func() {}}}
}

// prepare starts an agent, and lets its job run.
func (h *upgradeHost) prepare(request string) *instance {
	i := h.agent(request)
	i.keepRestore()
	<-i.restoring.done
	synctest.Wait()
	return i
}

// change makes a new request, and returns its outcome. After a crash, the next agent reports that.
func (h *upgradeHost) change(change restore.Change) *v1alpha1.RestoreStatus {
	h.requests++
	time.Sleep(time.Second) // a system identifier comes from the clock
	i := h.prepare(restore.Request{ID: fmt.Sprint(h.requests), Change: change}.String())
	job := i.restoring

	// The preparation of an upgrade ends where it needs a server.
	if strings.Contains(job.status.Load().Message, "needs the primary") {
		h.must(job.staged.makeRunDir())
		h.must(i.beginStage(restoredCopy, job.volumes...))
		job.report(v1alpha1.RestorePrepared, "version 15 to 18")
	}
	status := job.status.Load()
	if status.Phase != v1alpha1.RestorePrepared {
		h.t.Fatalf("got %+v", status)
	}

	agent := h.run.Start("agent", h.answer)
	agent.Do(func(ctx context.Context) {
		if change == restore.Upgrade {
			if err := i.convertMarked(ctx, job); err != nil {
				job.fail(err)
				return
			}
		}
		i.installVersion(ctx, job, status)
	})
	synctest.Wait()

	if agent.Crashed() {
		job = h.prepare(i.goal.PrepareRestore).restoring
	}
	return job.status.Load()
}

// wantVersion requires a usable database whose files all have one version.
func (h *upgradeHost) wantVersion(want int32) {
	h.t.Helper()
	i := h.agent("")
	if kind, err := i.inspect(); kind != dataUsable || versionIn(h.data) != want || i.wasPutBack() {
		h.t.Fatalf("want usable data of version %d, got version %d and kind %v: %v", want, versionIn(h.data), kind, err)
	}
	if h.space == "" {
		return
	}

	segments, _ := filepath.Glob(h.data + "/pg_wal/0*")
	tables, _ := filepath.Glob(h.data + "/pg_tblspc/7/PG_*/5/1")
	var versions string
	for _, file := range slices.Concat(segments, tables) {
		raw, _ := os.ReadFile(file)
		versions += string(raw)
	}
	if versions != strings.Repeat(fmt.Sprint(want), 3) {
		h.t.Fatalf("the files %v and %v have the versions %s, want %d", segments, tables, versions, want)
	}
}

// complete changes the version, and repeats the request once if the fault has failed it.
func (h *upgradeHost) complete(change restore.Change, from, to int32) {
	h.t.Helper()
	h.run.Step(string(change))
	status := h.change(change)
	if _, _, struck := h.run.Struck(); struck {
		h.run.Heal()
		if status.Phase == v1alpha1.RestoreFailed {
			h.wantVersion(from)
			status = h.change(change)
		}
	}

	if status.Phase != v1alpha1.RestoreApplied {
		h.t.Fatalf("got %+v", status)
	}
	h.wantVersion(to)
}

func upgradeCgroups(t *testing.T) string {
	need.Test(t, need.Root)
	if _, err := serverAccount(); err != nil {
		t.Skip(err)
	}
	return cgrouptest.Root(t)
}

func TestOutsideCallsOfAnUpgrade(t *testing.T) {
	cgroups := upgradeCgroups(t)
	for _, layout := range []string{"one-directory", "own-volumes", "shared-volumes"} {
		t.Run(layout, func(t *testing.T) {
			outsidetest.Explore(t, outsidetest.Options{}, func(t *testing.T, run *outsidetest.Run) {
				h := newUpgradeHost(t, run, cgroups, layout)
				h.complete(restore.Upgrade, 15, 18)
				h.complete(restore.Rollback, 18, 15)
			})
		})
	}
}

func TestLostUpgradeIsNotReplacedByOlderData(t *testing.T) {
	cgroups := upgradeCgroups(t)
	outsidetest.Once(t, func(t *testing.T, run *outsidetest.Run) {
		h := newUpgradeHost(t, run, cgroups, "one-directory")
		h.complete(restore.Upgrade, 15, 18)
		h.must(os.RemoveAll(h.data))
		h.must(os.Remove(h.agent("").workPath(notesFile)))

		if h.prepare("1/upgrade"); exists(h.data) {
			t.Error("the data from before the upgrade is back")
		}
	})
}

func TestFrozenInstallation(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	write := func(v *installation) error { return installationFile.Write(path, *v) }
	frozen.File(t, "state/postgresql-installation.json", path, write, func() (*installation, error) {
		v, err := installationFile.Read(path)
		return &v, err
	})
}
