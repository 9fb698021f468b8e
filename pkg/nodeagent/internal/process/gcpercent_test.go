package process

import (
	"runtime/debug"
	"testing"
)

func TestGOGCHasPrecedence(t *testing.T) {
	for variable, want := range map[string]int{"": collectAt, "400": 400} {
		t.Setenv("GOGC", variable)
		before := debug.SetGCPercent(400)
		setGCPercent(collectAt)
		if got := debug.SetGCPercent(before); got != want {
			t.Errorf("with GOGC=%q: got %d, want %d", variable, got, want)
		}
	}
}
