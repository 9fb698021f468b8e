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
