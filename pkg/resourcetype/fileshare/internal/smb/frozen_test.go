package smb

import (
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func frozenState[T any](t *testing.T, name string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	frozen.File(t, "state/smb-"+name, path, func(v *T) error { return writeDurable(path, v) }, func() (*T, error) {
		v := new(T)
		return v, readState(path, v)
	})
}

func TestFrozen(t *testing.T) {
	frozenState[identity](t, identityFile)
	frozenState[linkRecord](t, linksFile)
	frozenState[runState](t, runFile)
}
