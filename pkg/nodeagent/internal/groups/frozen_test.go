package groups

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenHandOver(t *testing.T) { frozen.JSON[handOver](t, "wire/"+HandOverChannel+".json") }

func TestFrozenMigration(t *testing.T) {
	frozen.JSON[migrationMessage](t, "wire/"+MigrationChannel+".json")
}
