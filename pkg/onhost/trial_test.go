package onhost

import (
	"strings"
	"testing"
	"time"
)

func TestTrial(t *testing.T) {
	for reports, want := range map[string]string{ // one every two seconds
		"wwwww": "open", "wwwwww": "passed", "uuwwwwww": "passed", "wwwuwww": "open", "we": "passed",
		"uuuuuuu": "rejected", "wwuuuuuu": "rejected",
	} {
		now, got := time.Unix(1, 0), "open"
		trial := trial{deadline: now.Add(startLimit)}
		for _, r := range []byte(reports) {
			if now = now.Add(2 * time.Second); now.After(trial.deadline) {
				got = "rejected"
			} else if trial.passes(Report(r), now) {
				got = "passed"
			}
		}
		if got != want {
			t.Errorf("%s: %s, want %s", reports, got, want)
		}
	}
}

func TestSamePlaces(t *testing.T) {
	running := strings.Fields("run --state-dir /a --node=x")
	for next, same := range map[string]bool{
		"run --state-dir=/a --log-level debug": true, "run": false, "run --state-dir /a --state-dir /b": false,
	} {
		if err := checkSamePlaces(running, strings.Fields(next)); (err == nil) != same {
			t.Errorf("%s: %v", next, err)
		}
	}
}
