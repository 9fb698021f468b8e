package check

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenOutput(t *testing.T) {
	frozen.JSON[finding](t, "cli/lint.json")
}
