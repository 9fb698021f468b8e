package rehearse

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenOutput(t *testing.T) {
	frozen.JSON[document](t, "cli/drill.json")
}
