package state

import (
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/membership"
)

func TestFrozenFiles(t *testing.T) {
	stateDir, run := t.TempDir(), t.TempDir()
	f, err := OpenFiles(stateDir, run)
	if err != nil {
		t.Fatal(err)
	}
	frozen.File(t, "state/cluster.json", filepath.Join(stateDir, "cluster.json"), f.SaveSettings, f.LoadSettings)
	frozen.File(t, "state/membership.json", filepath.Join(stateDir, "membership.json"), f.SavePersistent, f.LoadPersistent)
	frozen.File(t, "run/membership.json", filepath.Join(run, "membership.json"),
		func(v *membership.Volatile) error { return f.SaveVolatile("boot", v) },
		func() (*membership.Volatile, error) { return f.LoadVolatile("boot") })
}
