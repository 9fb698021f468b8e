package beside

import (
	"fmt"
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/quorate/quorate/test/lab"
)

// hiccup is how long requests may time out on a machine that has far more to do than it can: it proves nothing about who serves them.
const hiccup = 2 * time.Second

// Quiet wants that no client has waited.
func Quiet(t *testing.T, p *lab.Probe) {
	t.Helper()
	r, err := p.Stop()
	Must(t, err)
	for _, o := range r.Outages {
		if Busy() && o.Length < hiccup && o.Failed == o.Errors["timeout"] {
			t.Logf("on a busy machine clients waited %s", o.Length)
			continue
		}
		t.Errorf("clients waited %s from %s (%d requests failed: %v)", o.Length, o.Start.Wall.Format(time.StampMilli), o.Failed, o.Errors)
	}
	if r.Good == 0 {
		t.Error("the clients had no answer: they prove nothing")
	}
}

// Busy says that others want the machine's CPUs, too: the lab alone keeps no more than four processes waiting for each.
func Busy() bool {
	content, err := os.ReadFile("/proc/loadavg")
	var load float64
	if err == nil {
		_, err = fmt.Sscan(string(content), &load)
	}
	return err == nil && load > float64(4*runtime.NumCPU())
}
