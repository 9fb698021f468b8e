package genericapplication

import (
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenVariables(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	frozen.File(t, "run/variables.json", path, func(v *startVariables) error { return variablesFile.Write(path, *v) }, func() (*startVariables, error) {
		v, err := variablesFile.Read(path)
		return &v, err
	})
}
