package postgresql

import (
	"testing"

	"github.com/quorate/quorate/internal/frozen"
)

func TestFrozenFormats(t *testing.T) {
	frozen.JSON[runState](t, "run/postgresql-state.json")
	frozen.JSON[description](t, "wire/postgresql-description.json")
}
