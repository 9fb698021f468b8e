package rehearse

import (
	"os"
	"syscall"
	"testing"
	"time"
)

func TestDuplicateSignalDoesNotAbandonTheDrill(t *testing.T) {
	for name, c := range map[string]struct {
		next  os.Signal
		after time.Duration
		want  interrupt
	}{
		"the same signal at once": {syscall.SIGTERM, time.Millisecond, duplicateInterrupt},
		"the same signal later":   {syscall.SIGTERM, time.Second, secondInterrupt},
		"another signal at once":  {os.Interrupt, time.Millisecond, secondInterrupt},
	} {
		var counter interruptCounter
		began := time.Unix(1000, 0)
		if got := counter.add(syscall.SIGTERM, began); got != firstInterrupt {
			t.Fatalf("%s: the first signal counts as %d", name, got)
		}
		if got := counter.add(c.next, began.Add(c.after)); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
