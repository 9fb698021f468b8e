package rehearse

import (
	"testing"

	"github.com/quorate/quorate/internal/frozen"
)

func TestFrozenOutput(t *testing.T) {
	frozen.JSON[document](t, "cli/drill.json")
}
