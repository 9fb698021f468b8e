// Package e2e holds the tests of the whole: real agents and managers on simulated hosts, a real API server, real file systems,
// real clients. They share one lab, which every test leaves as it found it.
package e2e

import (
	"os"
	"testing"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const (
	samples  = "../../config/samples/demo"
	recovery = beside.Recovery
)

var hosts = []string{"node-a", "node-b", "node-c"}

type site = beside.Site

var shop, news = beside.Shop, beside.News

var bed = &e2etest.Suite{
	Options: lab.Options{
		Name: "e2e", Disks: 12,
		AgentArgs: []string{"--metrics-bind-address", agentMetrics}, ManagerArgs: []string{"--metrics-bind-address", managerMetrics},
	},
	Sites: e2etest.Demo,
	Prepare: func(c *e2etest.Test) {
		c.Patch(c.DemoCluster(), `{"spec": {"quarantine": {"threshold": 0}}}`) // the tests kill each host again and again
	},
}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }
