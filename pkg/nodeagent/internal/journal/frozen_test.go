package journal

import (
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/frozen"
	"github.com/quorate/quorate/pkg/autonomy"
)

func TestFrozenJournal(t *testing.T) {
	valid := func(s *autonomy.State) { s.Copy.Format, s.Journal[0].Request, s.Journal[0].Fencing = 1, nil, nil }
	frozen.Format(t, "state/"+FileName, encodeJournal, decodeJournal, valid)
	frozen.Format(t, "witness/journal.gz", encodeKept, func(raw []byte) (*autonomy.State, error) {
		s, _, err := decodeKept(raw)
		return s, err
	}, valid)
}

func TestFrozenJournalWithFencing(t *testing.T) {
	frozen.Format(t, "state/journal-fencing.gz", encodeJournal, decodeJournal, func(s *autonomy.State) {
		e := &s.Journal[0]
		s.Copy, e.Request, e.Status, e.Fencing.Proof.Proof = nil, nil, nil, v1alpha1.ProofPowerFenced
	})
}
