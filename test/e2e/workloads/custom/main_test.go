package custom

import (
	"os"
	"testing"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const (
	config  = "../../../../config"
	drivers = "/opt/quorate/drivers/"
)

var bed = &e2etest.Suite{
	Options: lab.Options{Name: "custom", Disks: 6},
	Sites:   []beside.Site{beside.Shop},
	Prepare: func(c *e2etest.Test) {
		c.Patch(c.DemoCluster(), `[{"op": "replace", "path": "/spec/allowedResourceTypes/0/types", "value": ["*"]}]`)
	},
}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

// install writes an executable file on hosts.
func install(c *e2etest.Test, path, content string, hosts ...string) {
	c.Helper()
	for _, host := range hosts {
		c.Host(host).Run(`mkdir -p "${1%/*}"; printf %s "$2" >"$1.new"; chmod 755 "$1.new"; mv "$1.new" "$1"`, path, content)
	}
}

// restartAgent kills a host's agent, and waits until another one answers.
func restartAgent(c *e2etest.Test, host string) {
	c.Helper()
	old := c.Host(host).Run("pgrep -f '[q]uorate-agent run'")
	c.Must(c.KillProcess(c.Ctx, host, "agent"))
	c.Host(host).Eventually("! kill -0 " + old + " && curl -s --unix-socket /run/quorate/agent.sock http://localhost/v1/status")
}
