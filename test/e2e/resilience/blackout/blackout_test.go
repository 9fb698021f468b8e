package blackout

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// unprotected is a process behind neither a disk nor an address, on the host of the group orders.
const unprotected = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: batch, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-a]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: batch-job, namespace: demo}
spec:
  groupName: batch
  type: GenericApplication
  genericApplication: {command: [/bin/sleep, "86399"]}
`

// The scenarios share two databases, one run as a process and one by an OCF agent.
func TestBlackout(t *testing.T) {
	c := bed.Begin(t)
	c.Create(unprotected)
	orders := startDatabase(c, "postgresql-process.yaml", "orders", "10.77.2.121")
	billing := startDatabase(c, "postgresql-ocf.yaml", "billing", "10.77.2.122")
	for _, scenario := range []struct {
		name string
		run  func(*e2etest.Test)
	}{
		{"2s", func(c *e2etest.Test) { riddenOut(c, 2*time.Second, nil, orders, billing) }},
		{"30s", func(c *e2etest.Test) { riddenOut(c, 30*time.Second, allOtherLinks(), orders, billing) }},
		{"the agent dies", func(c *e2etest.Test) { agentDies(c, orders, billing) }},
		{"a host dies", func(c *e2etest.Test) { hostDies(c, orders, billing) }},
	} {
		if !c.Step(scenario.name, scenario.run) {
			return
		}
	}
}

// cutHeartbeats returns when every host has frozen or stopped its groups. Clients still reach the hosts.
func cutHeartbeats(c *e2etest.Test) {
	c.Helper()
	before := make([]int, len(c.Hosts))
	for i, host := range c.Hosts {
		before[i] = timesSettled(c, host)
	}
	for _, host := range c.Hosts[1:] {
		c.Must(c.Cut(c.Ctx, lab.Link{A: host, B: "all"}))
	}
	for i, host := range c.Hosts {
		c.Within(20*time.Second).Await(host+" has frozen its groups", func(context.Context) (bool, string, error) {
			return timesSettled(c, host) > before[i], "", nil
		})
	}
}

func timesSettled(c *e2etest.Test, host string) int {
	c.Helper()
	return strings.Count(c.ReadFile(c.LogFile(host, "agent")), "All groups are frozen or stopped")
}

func restoreHeartbeats(c *e2etest.Test) {
	c.Helper()
	for _, host := range c.Hosts[1:] {
		c.Must(c.Heal(c.Ctx, lab.Link{A: host, B: "all"}))
	}
}

// batchRuns reports whether the unprotected process exists on its host.
func batchRuns(ctx context.Context) bool {
	_, err := bed.Exec(ctx, "node-a", "pgrep", "-fx", "/bin/sleep 86399")
	return err == nil
}

// allOtherLinks lead from the hosts to their clients and to the API server.
func allOtherLinks() (links []lab.Link) {
	for _, host := range bed.Hosts {
		links = append(links, lab.Link{A: host, B: lab.Client, Network: "lan"}, lab.Link{A: host, B: "all", Network: "all"})
	}
	return links
}

// riddenOut cuts the heartbeats and the given links.
func riddenOut(c *e2etest.Test, length time.Duration, also []lab.Link, databases ...*database) {
	c.AwaitOnline("batch", "node-a")
	servers := func() (list []string) {
		for _, db := range databases {
			list = append(list, fmt.Sprint(db.server(c), " started ", len(db.Progress().Starts), " times"))
		}
		return list
	}
	before, began := servers(), time.Now()
	cutHeartbeats(c)
	if batchRuns(c.Ctx) {
		c.Error("the unprotected process was not stopped")
	}
	if out, err := c.Exec(c.Ctx, lab.Client, "curl", "-sS", "--max-time", "0.3", beside.Shop.URL); err == nil {
		c.Errorf("a host without quorum has served %s", out)
	}
	for _, link := range also {
		c.Must(c.Cut(c.Ctx, link))
	}
	acked := databases[0].Progress().Acked
	time.Sleep(time.Until(began.Add(length)))
	if more := databases[0].Progress().Acked - acked; more > 0 {
		c.Errorf("a frozen database has acknowledged %d rows", more)
	}
	for _, link := range also {
		c.Must(c.Heal(c.Ctx, link))
	}
	restoreHeartbeats(c)
	for _, db := range databases {
		db.intact(c)
	}
	if after := servers(); !slices.Equal(before, after) {
		c.Errorf("the servers were %q, and are %q", before, after)
	}
	c.Await("the unprotected process runs again", func(ctx context.Context) (bool, string, error) {
		return batchRuns(ctx), "", nil
	})
	c.Await("an Event reports the blackout", func(ctx context.Context) (bool, string, error) {
		events, err := c.Cluster.Events(ctx, "Node", "node-a")
		return strings.Contains(fmt.Sprint(events), "FrozenGroupsResumed"), fmt.Sprint(events), err
	})
}

// The next agent kills what it finds frozen, and starts it again when quorum returns.
func agentDies(c *e2etest.Test, affected, other *database) {
	host, untouched := c.Owner(affected.group), other.server(c)
	cutHeartbeats(c)
	c.Host(host).Exec("pkill", "-KILL", "-f", "quorate-agent run")
	c.Await("the frozen server is killed", func(ctx context.Context) (bool, string, error) {
		out, err := c.Exec(ctx, host, "pgrep", "-u", "postgres")
		return err != nil, out, nil
	})
	restoreHeartbeats(c)
	affected.intact(c)
	other.intact(c)
	if now := other.server(c); now != untouched {
		c.Errorf("%s was %s, and is %s", other.group, untouched, now)
	}
}

// The other hosts resume their own groups and take over those of the dead one.
func hostDies(c *e2etest.Test, affected, other *database) {
	c.AwaitUp(c.Hosts...)
	dead, untouched := c.Owner(affected.group), other.server(c)
	cutHeartbeats(c)
	c.PowerCut(dead)
	restoreHeartbeats(c)
	affected.intact(c)
	other.intact(c)
	if now := c.Owner(affected.group); now == dead {
		c.Errorf("%s is still assigned to %s", affected.group, dead)
	}
	if now := other.server(c); now != untouched {
		c.Errorf("%s was %s, and is %s", other.group, untouched, now)
	}
	c.PowerOn(dead)
	c.AwaitUp(c.Hosts...)
}
