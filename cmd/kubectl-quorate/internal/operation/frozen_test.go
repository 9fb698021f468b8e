package operation

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenOutput(t *testing.T) {
	frozen.JSON[Plan](t, "cli/request.json")
}
