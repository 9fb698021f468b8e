package causes

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const agentBinary = "/opt/quorate/bin/quorate-agent"

var bed = &e2etest.Suite{Options: lab.Options{Name: "causes"}, Sites: e2etest.Demo, Patience: 90 * time.Second}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

func containsAll(text string, parts []string) bool {
	return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) })
}

// awaitStatus waits until kubectl quorate status prints all the parts, and returns its output.
func awaitStatus(c *e2etest.Test, parts ...string) (out string) {
	c.Helper()
	c.Await("status to show "+strings.Join(parts, " and "), func(context.Context) (bool, string, error) {
		out, _ = c.TryQuorate("status")
		return containsAll(out, parts), out, nil
	})
	c.Log(out)
	return out
}

// awaitAgentStatus is awaitStatus for quorate-agent status on a host.
func awaitAgentStatus(c *e2etest.Test, host string, parts ...string) {
	c.Helper()
	c.Await("the agent of "+host+" to show "+strings.Join(parts, " and "), func(context.Context) (bool, string, error) {
		out, _ := c.Host(host).Try(agentBinary + " status")
		return containsAll(out, parts), out, nil
	})
}

func TestNearlyFullDataDisk(t *testing.T) {
	c := bed.Begin(t)
	const filler = "/srv/quorate/shop/filler"
	owner := c.Host(c.Owner("shop"))
	owner.Run(`fallocate -l $(( $(df -k --output=avail /srv/quorate/shop | tail -1) - 1024 ))K "$1"`, filler)
	awaitStatus(c, "demo: Degraded", "DataDiskFull", "demo/shop-", "nearly full", "delete files")
	owner.Exec("rm", filler)
	awaitStatus(c, "demo: Healthy")
}
