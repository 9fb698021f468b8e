package e2e

import "testing"

func TestScriptEndsAtFirstFailure(t *testing.T) {
	out, err := bed.Begin(t).Host("node-a").Try(`echo "$1"; false; echo continued`, "two words")
	if err == nil || out != "two words" {
		t.Errorf("got %q and the error %v, want the first line and an error", out, err)
	}
}
