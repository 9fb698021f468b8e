package stalls

import (
	"testing"
	"time"

	"github.com/quorate/quorate/test/lab"
)

func TestOnlyDelaysAreRemoved(t *testing.T) {
	delay := lab.Outage{Length: 573 * time.Millisecond, Ended: true, HostBefore: "node-c", HostAfter: "node-c"}
	if left := Remove([]lab.Outage{delay}); len(left) != 0 {
		t.Errorf("a delay counts as an interruption: %+v", left)
	}

	for name, change := range map[string]func(*lab.Outage){
		"a request was refused": func(o *lab.Outage) { o.Failed, o.Errors = 1, map[string]int{"connection refused": 1} },
		"a request timed out":   func(o *lab.Outage) { o.Failed, o.Errors = 1, map[string]int{"timeout": 1} },
		"the service moved":     func(o *lab.Outage) { o.HostAfter = "node-a" },
		"no answer followed":    func(o *lab.Outage) { o.Ended = false },
		"the probe did not ask": func(o *lab.Outage) { o.Length = time.Second },
	} {
		interruption := delay
		change(&interruption)

		if left := Remove([]lab.Outage{delay, interruption, delay}); len(left) != 1 {
			t.Errorf("%s: outages %+v, want only %+v", name, left, interruption)
		}
	}
}
