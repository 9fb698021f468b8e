package support

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenOutput(t *testing.T) {
	frozen.JSON[component](t, "cli/version.json")
}
