package journal

import (
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/autonomy"
)

func frozenJournal(t *testing.T, name string, valid func(*autonomy.State)) {
	t.Helper()
	frozen.Format(t, "state/"+name, encodeJournal, decodeJournal, valid)
	frozen.Format(t, "witness/"+name, encodeKept, func(raw []byte) (*autonomy.State, error) {
		s, _, err := decodeKept(raw)
		return s, err
	}, valid)
}

func TestFrozenJournal(t *testing.T) {
	frozenJournal(t, FileName, func(s *autonomy.State) {
		s.Copy.Format = 1
		s.Journal[0].Request = nil
		s.Journal[0].Fencing = nil
	})
}

func TestFrozenJournalWithFencing(t *testing.T) {
	frozenJournal(t, "journal-fencing.gz", func(s *autonomy.State) {
		s.Copy.Format = 1
		e := &s.Journal[0]
		e.Request = nil
		e.Status = nil
		e.Fencing.Proof.Proof = v1alpha1.ProofPowerFenced
	})
}

func TestFrozenStoredState(t *testing.T) { frozen.JSON[storedState](t, "state/journal-fields.json") }
