package promotion

import (
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/nodeagent/internal/promotion/roles"
)

func TestFrozenAttempt(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	frozen.File(t, "run/promotion-attempt.json", path, func(v *roles.Attempt) error { return attemptFile.Write(path, *v) }, func() (*roles.Attempt, error) {
		v, err := attemptFile.Read(path)
		return &v, err
	})
}
