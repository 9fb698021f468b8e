package cluster

import (
	"strings"
	"testing"
)

func TestReportCountsFaultsApart(t *testing.T) {
	var r report
	r.add(&Outcome{Counts: map[string]int{"blackout": 2, "crash": 3, "move": 7, "watchdog": 11}})
	for _, want := range []string{"5 injected faults: blackout 2, crash 3\n", "7 operator actions: move 7\n", "11 outcomes: watchdog 11\n"} {
		if !strings.Contains(r.String(), want) {
			t.Errorf("%q is missing from:\n%s", want, r.String())
		}
	}
}
