package postgresql

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/replicas"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
)

func TestFrozenFormats(t *testing.T) {
	frozen.JSON[runState](t, "run/postgresql-state.json")
	frozen.JSON[description](t, "wire/postgresql-description.json")
	frozen.JSON[walRequest](t, "wire/postgresql-wal-request.json")
	frozen.JSON[walAnswer](t, "wire/postgresql-wal-answer.json")
	frozen.Versioned[notes](t, "state/postgresql-notes.json", notesFormat)
	frozen.Versioned[hostRecord](t, "state/postgresql-copy.json", hostRecordFormat)
	frozen.Versioned[access](t, "state/postgresql-access.json", savedAccessFormat)
	frozen.Versioned[cleanShutdown](t, "state/postgresql-unlogged.json", unloggedFormat)
	frozen.Versioned[replicas.Turn](t, "run/postgresql-turn.json", turnFormat)
}

func TestFrozenNames(t *testing.T) {
	s := testInstance(t)
	s.spec.DataDirectory = "/srv/data"
	frozen.Unchanged(t, "state/postgresql-files.json", []string{
		s.workPath(notesFile), unloggedStore, unloggedIndex, newCopy, oldCopy, trash,
		rewindingMark, rewoundMark, claimPrefix, identityFile, savedAccessFile, stateFile, turnFile,
	})
	frozen.Unchanged(t, "wire/postgresql-requests.json", []string{requestDescribe, requestCheckpoint, requestRestart})
	frozen.Unchanged(t, "state/postgresql-upgrade-names.json", []string{programsPrefix, upgradeKey, requestVersion})
	operations := []walOperation{walPosition, walVerify, walRead, walArchive}
	frozen.Unchanged(t, "wire/postgresql-wal-operations.json", operations)
	frozen.Unchanged(t, "wire/postgresql-repair-operations.json", []walOperation{walCompare, walLayout, walPages})
	frozen.Unchanged(t, "state/postgresql-repair-files.json", []string{
		hostRecordFile, keptDir, keptMark, parkedDir, movedMark, verifyMark, stagedName(newCopy), timeline.AlteredSuffix,
	})
}

// A standby compares its digest with the primary's.
func TestFrozenAccessPolicy(t *testing.T) {
	a := access{Rules: "rules\n", Clients: "clients\n"}
	frozen.Unchanged(t, "wire/postgresql-policy.json", a.policy())
}
