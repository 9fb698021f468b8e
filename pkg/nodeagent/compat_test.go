package nodeagent

import (
	"encoding/json"
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

func TestPublicSettingsMatchTheFile(t *testing.T) {
	public, publicErr := json.Marshal(frozen.Filled[Settings]())
	stored, storedErr := json.Marshal(frozen.Filled[state.Settings]())
	if err := errors.Join(publicErr, storedErr); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(stored), string(public)); diff != "" {
		t.Errorf("Settings differs from state.Settings (-stored +public):\n%s", diff)
	}
}
