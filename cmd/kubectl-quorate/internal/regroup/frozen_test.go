package regroup

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenOutput(t *testing.T) {
	frozen.JSON[plan](t, "cli/regroup.json")
}
