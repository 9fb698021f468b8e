package nodeagent

import (
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

func TestFrozenLocalStatus(t *testing.T) {
	status := filepath.Join(t.TempDir(), state.StatusFile)
	frozen.File(t, "run/"+state.StatusFile, status,
		func(s *LocalStatus) error { return state.WriteVolatile(status, s) },
		func() (*LocalStatus, error) { return state.ReadJSON[LocalStatus](status) })
}
