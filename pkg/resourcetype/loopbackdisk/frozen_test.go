package loopbackdisk

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenRecord(t *testing.T) {
	frozen.JSON[record](t, "run/data-loopbackdisk.json")
}
