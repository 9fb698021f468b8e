package postgresql

import (
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenStep(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	frozen.File(t, "run/postgresql-step.json", path, func(v *step) error { return stepFile.Write(path, *v) }, func() (*step, error) {
		v, err := stepFile.Read(path)
		return &v, err
	})
}
