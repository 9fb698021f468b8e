package hyper

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const (
	recovery = beside.Recovery
	// bound is more than any failover may take for a client, on a busy machine.
	bound = 20 * time.Second
)

var shop, news = beside.Shop, beside.News

var bed = &e2etest.Suite{Options: lab.Options{Name: "hyper", APIOnHosts: 3}, Sites: e2etest.Demo, Timeout: 8 * time.Minute, Prepare: prepare}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

// prepare waits until every API server is ready, no host follows a journal, and the groups have failed back by themselves.
func prepare(c *e2etest.Test) {
	c.Defer(func(c *e2etest.Test) {
		c.RepairLab()
		for _, host := range c.Hosts {
			for _, process := range []string{"etcd", "kube-apiserver", "manager"} {
				c.Must(c.StartProcess(c.Ctx, host, process))
			}
		}
	})
	c.OnFailure(logJournals)
	serving(c, c.Hosts...)
	allow(c)
	c.AwaitUp(c.Hosts...)
	written(c, c.Hosts...)
	for _, s := range e2etest.Demo {
		c.AwaitOnline(s.Group, s.Home)
	}
}

func logJournals(c *e2etest.Test) {
	for _, host := range c.Hosts {
		if s, err := observe.AgentStatus(c.Ctx, c, host); err == nil {
			c.Logf("%s, view %s, follows the journal %q", host, s.View, s.Journal)
		}
	}
	const journals = "jsonpath={.items[*].status.agent.journal} {.items[*].status.journalWritten}"
	out, _ := c.TryKubectl("get", "qnode,qcl", "--request-timeout=10s", "-o", journals)
	c.Log("the journals in the API, and what is written of them:", out)
}

// allow has the nodes of the running cluster decide themselves, and waits until each has its copy on disk.
func allow(c *e2etest.Test) {
	c.Helper()
	c.Must(c.Cluster.SetAutonomy(c.Ctx, "demo", v1alpha1.AutonomyEnabled))
	for _, host := range c.Hosts {
		c.Host(host).Eventually("ls /var/lib/quorate | grep journal.gz")
	}
}

// serving waits until the API servers on the hosts are ready.
func serving(c *e2etest.Test, hosts ...string) {
	c.Helper()
	c.Within(2*recovery).Await("the API servers on "+strings.Join(hosts, ", ")+" are ready", func(ctx context.Context) (bool, string, error) {
		servers, err := c.APIServers(ctx)
		ready := 0
		for _, s := range servers {
			if s.Ready && strings.Contains(strings.Join(hosts, " "), s.Host) {
				ready++
			}
		}
		return ready == len(hosts), fmt.Sprintf("%+v", servers), err
	})
}

// written waits until the API server has the journals of the hosts, and none of them follows one any more.
func written(c *e2etest.Test, hosts ...string) {
	c.Helper()
	c.Await("what was decided is written", func(ctx context.Context) (bool, string, error) {
		for _, host := range hosts {
			n, err := c.Cluster.Node(ctx, host)
			if err != nil {
				return false, "", err
			}
			s, err := observe.AgentStatus(ctx, c, host)
			if err != nil {
				return false, "", err
			}
			if n.Status.Agent == nil || n.Status.Agent.Journal != nil || s.Journal != "" {
				return false, host + " goes by " + s.Journal, nil
			}
		}
		return true, "", nil
	})
}
