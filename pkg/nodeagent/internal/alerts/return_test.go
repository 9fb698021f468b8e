package alerts

import (
	"testing"
	"time"
)

// The sender must not change at the moment at which it reports a host's return, or both hosts may report it. Which of
// two simultaneous timers fires first is random, so the test repeats the return.
func TestSenderReportsAReturnBeforeItHandsOver(t *testing.T) {
	if warmUp <= recoveryDelay+gather {
		t.Fatalf("a host takes over after %s, but its return is reported for up to %s", warmUp, recoveryDelay+gather)
	}

	for range 12 {
		inWorld(t, func(w *world) {
			w.kill(1)
			w.after(30*time.Second, "2: firing NodeDown")

			w.start(1)
			w.after(recoveryDelay+gather, "2: resolved NodeDown")
			w.after(30 * time.Second)
		})
	}
}
