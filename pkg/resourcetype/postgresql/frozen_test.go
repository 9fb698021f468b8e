package postgresql

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenFormats(t *testing.T) {
	frozen.JSON[runState](t, "run/postgresql-state.json")
	frozen.JSON[description](t, "wire/postgresql-description.json")
}
