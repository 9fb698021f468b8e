package hostview

import (
	"net/http/httptest"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestListens(t *testing.T) {
	up, down := httptest.NewServer(nil), httptest.NewServer(nil)
	defer up.Close()
	down.Close()
	if Listens(t.Context(), []string{down.URL}) || !Listens(t.Context(), []string{down.URL, up.URL}) {
		t.Error("only the list with a running server must count")
	}
}

func TestFrozenOperations(t *testing.T) {
	frozen.Unchanged(t, "wire/hostview-operations.json", []string{OpState, OpOutput})
	frozen.JSON[State](t, "wire/hostview-state.json", func(s *State) { s.Objects.Doubts = nil })
	frozen.JSON[OutputRequest](t, "wire/hostview-output-request.json")
	frozen.Unchanged(t, "wire/hostview-more-operations.json", []string{OpConsent, OpUnconnected})
	frozen.JSON[Consent](t, "wire/hostview-consent.json")
	frozen.JSON[Output](t, "wire/hostview-output.json")
}

func TestFrozenGoneOperations(t *testing.T) {
	frozen.Unchanged(t, "wire/hostview-gone-operations.json", []string{OpSurvey, OpForceWithout, OpConfirmOff, OpAcceptCheckpoint})
	frozen.JSON[SurveyRequest](t, "wire/hostview-survey-request.json")
	frozen.JSON[Survey](t, "wire/hostview-survey.json")
	frozen.JSON[ForceWithout](t, "wire/hostview-force-without.json")
	frozen.JSON[ConfirmOff](t, "wire/hostview-confirm-off.json")
	frozen.JSON[CheckpointConsent](t, "wire/hostview-checkpoint-consent.json")
}
