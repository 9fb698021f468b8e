package causes

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab/protocol"
)

// The API server runs for a tenth of the time, and stands still for 1.5 s in between. kubectl can work with that.
func TestSlowAPIServer(t *testing.T) {
	c := bed.BeginUnaudited(t, "the audit's time limits assume a responsive API server")
	before := c.Visited(beside.News)
	outages := func() int {
		return strings.Count(c.ReadFile(c.LogFile("node-b", "agent")), "The API server is unreachable")
	}
	outagesBefore := outages()
	c.Host(protocol.API).Run(`touch /run/slow; pid=$(pgrep -x kube-apiserver)
setsid sh -c "for i in \$(seq 140); do [ -e /run/slow ] || exit; kill -STOP $pid; sleep 1.5; kill -CONT $pid; sleep 0.15; done" >/dev/null 2>&1 </dev/null &`)
	c.Defer(func(c *e2etest.Test) { c.Host(protocol.API).Run("rm /run/slow; sleep 2") })
	time.Sleep(20 * time.Second)

	if out, code := c.TryQuorate("move", "rg/shop", "node-c", "-n", "demo", "--yes"); code != 0 {
		t.Fatalf("exit code %d:\n%s", code, out)
	}
	c.AwaitOnline("shop", "node-c")
	c.WantSameProcess(before, c.Visited(beside.News))
	if count := outages() - outagesBefore; count > 2 {
		t.Errorf("an agent took the server for unreachable %d times", count)
	}
}
