package postgresql

import (
	"testing"

	"github.com/quorate/quorate/internal/frozen"
)

func TestFrozenFormats(t *testing.T) {
	frozen.JSON[runState](t, "run/postgresql-state.json")
	frozen.JSON[description](t, "wire/postgresql-description.json")
	frozen.JSON[notes](t, "state/postgresql-notes.json")
	frozen.JSON[walRequest](t, "wire/postgresql-wal-request.json")
	frozen.JSON[walAnswer](t, "wire/postgresql-wal-answer.json")
}
