package twonode

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/e2e/internal/stalls"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// bound is more than any failover may take for a client, on a busy machine: its speed is measured by `make bench-quorum`.
const bound = 15 * time.Second

var (
	hosts = []string{"node-a", "node-b"}
	sites = []beside.Site{beside.Shop, beside.News}
)

var bed = &e2etest.Suite{Options: lab.Options{Name: "two", Hosts: 2}, Samples: "two-node", Sites: sites}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

// holder is the host that holds the witness, by the array's own word; empty for none.
func holder(ctx context.Context) (string, error) {
	id, err := bed.WitnessHolder(ctx)
	if err != nil || id == 0 {
		return "", err
	}
	for _, host := range hosts {
		n, err := bed.Cluster.Node(ctx, host)
		if err != nil {
			return "", err
		}
		if n.Status.ID == int32(id) {
			return host, nil
		}
	}
	return "", fmt.Errorf("the witness is held by node id %d, which is none of the two", id)
}

// held waits until the host holds the witness, or any host if want is empty. It returns the holder.
func held(c *e2etest.Test, want string) (who string) {
	c.Helper()
	c.Await("the witness is held by "+want, func(ctx context.Context) (_ bool, _ string, err error) {
		who, err = holder(ctx)
		return who != "" && (want == "" || who == want), "held by " + who, err
	})
	return who
}

func other(host string) string {
	if host == hosts[0] {
		return hosts[1]
	}
	return hosts[0]
}

// clients are a probe of each site and the count before it.
type clients struct {
	probes [2]*lab.Probe
	before [2]int
}

func watch(c *e2etest.Test) *clients {
	c.Helper()
	cl := &clients{}
	for i, s := range sites {
		cl.before[i] = c.Ask(s).Count
		cl.probes[i] = c.Watch(s)
	}
	return cl
}

// servedBy waits until the host serves both sites, and wants that clients have waited for a bounded time and have lost nothing.
func (cl *clients) servedBy(c *e2etest.Test, host string) {
	c.Helper()
	for _, s := range sites {
		c.AwaitOnline(s.Group, host)
	}
	time.Sleep(500 * time.Millisecond)
	for i, s := range sites {
		r, err := cl.probes[i].Stop()
		c.Must(err)
		for _, o := range r.Outages {
			c.Logf("clients of %s waited %s", s.Group, o.Length)
			if o.Length > bound || !o.Ended {
				c.Errorf("clients of %s waited %s: %+v", s.Group, o.Length, o)
			}
		}
		v := c.Ask(s)
		if v.Host != host || v.Count < cl.before[i]+r.Good {
			c.Errorf("%s counted %d and acknowledged %d more; now %s counts %d", s.Group, cl.before[i], r.Good, v.Host, v.Count)
		}
	}
}

// quiet requires that no client had an outage.
func (cl *clients) quiet(c *e2etest.Test) {
	c.Helper()
	for i, s := range sites {
		r, err := cl.probes[i].Stop()
		c.Must(err)
		for _, o := range stalls.Remove(r.Outages) {
			c.Errorf("clients of %s waited %s (%d requests failed: %v)", s.Group, o.Length, o.Failed, o.Errors)
		}
		if r.Good == 0 {
			c.Errorf("the clients of %s had no answer: they prove nothing", s.Group)
		}
	}
}
