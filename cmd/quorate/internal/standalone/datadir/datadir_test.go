package datadir

import (
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/testsupport/frozen"
)

const wal = "etcd/member/wal/0.wal"

var settings = Settings{Cluster: "prod", Address: netip.MustParsePrefix("192.0.2.10/24"), Versions: Versions{"v1.2.0", "v1.37.2"}}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func fill(t *testing.T, d Dir, content string) {
	t.Helper()
	must(t, d.SetSettings(settings))
	must(t, d.SetDisk(Disk{Device: "/dev/x"}))
	must(t, os.MkdirAll(filepath.Dir(d.path(wal)), 0o700))
	must(t, os.WriteFile(d.path(wal), []byte(content), 0o600))
}

func newRoot(t *testing.T) Root {
	r := Root(t.TempDir())
	must(t, os.Mkdir(r.Mount(), 0o700))
	fill(t, r.Local(), "first")
	return r
}

func wantServed(t *testing.T, r Root, preferDisk bool, want string) Dir {
	t.Helper()
	d, err := r.Open(preferDisk)
	must(t, err)
	if got, err := os.ReadFile(d.path(wal)); string(got) != want {
		t.Fatalf("%s has %q, want %q: %v", d, got, want, err)
	}
	return d
}

// After the power cut, the agent may start the server from its old or its new spec, and the server may accept writes.
func TestInterruptedMoveLosesNoWrite(t *testing.T) {
	for _, newSpec := range []bool{false, true} {
		for done := range len(Default.moveSteps()) + 1 {
			r := newRoot(t)
			for _, step := range r.moveSteps()[:done] {
				must(t, step())
			}
			fill(t, wantServed(t, r, newSpec, "first"), "second")
			must(t, r.MoveToDisk())
			if d := wantServed(t, r, newSpec, "second"); d != r.OnDisk() {
				t.Errorf("after %d steps, the data is in %s", done, d)
			}
		}
	}
}

func TestStaleLocalDataNeverReplacesTheDisk(t *testing.T) {
	r := newRoot(t)
	fill(t, r.OnDisk(), "current")
	must(t, r.MoveToDisk())
	wantServed(t, r, true, "current")
}

func TestCancelledMove(t *testing.T) {
	r := newRoot(t)
	must(t, r.Local().SetDisk(Disk{}))
	if err := r.MoveToDisk(); err == nil || wantServed(t, r, true, "first") != r.Local() {
		t.Errorf("the data has moved: %v", err)
	}
}

func TestLostDataIsNotServedEmpty(t *testing.T) {
	r := newRoot(t)
	must(t, os.RemoveAll(r.Local().Etcd()))
	if err := r.Prepare(r.Local(), settings, settings.Versions); err == nil {
		t.Error("etcd would start without its log")
	}
	must(t, r.Retire(kept.Request{}))
	fill(t, r.copying(), "partial")
	if d, err := r.Open(true); err == nil {
		t.Errorf("%s would be served", d)
	}
}

func TestUpgrade(t *testing.T) {
	for _, c := range []struct {
		own      Versions
		upgrades bool
		refusal  string
	}{
		{own: settings.Versions},
		{own: Versions{"v1.1.9", "v1.37.0"}},
		{own: Versions{"v1.10.0", "v1.38.0"}, upgrades: true},
		{own: Versions{"dev", "v1.37.2"}, upgrades: true},
		{own: Versions{"v1.1.0", "v1.36.9"}, refusal: "upgrade it to Quorate v1.2.0"},
		{own: Versions{"v1.4.0", "v1.39.0"}, refusal: "with Kubernetes 1.38"},
	} {
		r := newRoot(t)
		err := r.Prepare(r.Local(), settings, c.own)
		if (err != nil) != (c.refusal != "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%v: got %v, want %q", c.own, err, c.refusal)
		}
		recorded, _ := r.Local().Settings()
		backup, _ := Dir(r.Path("before-upgrade")).Settings()
		if (recorded != settings) != c.upgrades || (backup == settings) != c.upgrades {
			t.Errorf("%v: recorded %v, backup %v", c.own, recorded, backup)
		}
	}
}

func TestSecondUpgradeKeepsTheFirstBackup(t *testing.T) {
	r := newRoot(t)
	must(t, r.Prepare(r.Local(), settings, Versions{"v1.3.0", "v1.37.2"}))
	fill(t, r.Local(), "second")
	must(t, r.Prepare(r.Local(), settings, Versions{"v1.4.0", "v1.37.2"}))
	entries, err := r.Kept().List()
	if len(entries) != 1 {
		t.Fatal(entries, err)
	}
	if got, err := os.ReadFile(filepath.Join(entries[0].Items[0].Location, wal)); string(got) != "first" {
		t.Errorf("kept %q: %v", got, err)
	}
}

func checkFrozen[T any](t *testing.T, name string, format int, value T, read func(Dir) (T, error)) {
	frozen.Each(t, "standalone/"+name, func() ([]byte, error) { return fileformat.Marshal(format, value) }, func(t *testing.T, s frozen.Sample) {
		d := Dir(t.TempDir())
		must(t, os.WriteFile(d.path(name), s.Bytes, 0o600))
		got, err := read(d)
		must(t, err)
		frozen.WantValues(t, s, got)
	})
}

func TestFrozenFiles(t *testing.T) {
	checkFrozen(t, "settings.json", settingsFile.Format, settings, Dir.Settings)
	checkFrozen(t, "disk.json", diskFile.Format, Disk{Type: "PhysicalDisk", Device: "/dev/x", Formatting: "uuid"}, Dir.Disk)
}
