package blackout

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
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
	ctx := bed.Begin(t, beside.Site{Group: "orders"}, beside.Site{Group: "billing"})
	beside.Audit(t, bed.Lab)
	beside.Create(t, ctx, bed.Cluster, unprotected, func(context.Context) {})
	orders := startDatabase(t, ctx, "postgresql-process.yaml", "orders", "10.77.2.121")
	billing := startDatabase(t, ctx, "postgresql-ocf.yaml", "billing", "10.77.2.122")
	for _, scenario := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"2s", func(t *testing.T) { riddenOut(t, ctx, 2*time.Second, nil, orders, billing) }},
		{"30s", func(t *testing.T) { riddenOut(t, ctx, 30*time.Second, allOtherLinks(), orders, billing) }},
		{"the agent dies", func(t *testing.T) { agentDies(t, ctx, orders, billing) }},
		{"a host dies", func(t *testing.T) { hostDies(t, ctx, orders, billing) }},
	} {
		if !t.Run(scenario.name, scenario.run) {
			return
		}
	}
}

// cutHeartbeats returns when every host has frozen or stopped its groups. Clients still reach the hosts.
func cutHeartbeats(t *testing.T, ctx context.Context) {
	t.Helper()
	before := make([]int, len(bed.Hosts))
	for i, host := range bed.Hosts {
		before[i] = timesSettled(t, host)
	}
	for _, host := range bed.Hosts[1:] {
		must(t, bed.Cut(ctx, lab.Link{A: host, B: "all"}))
	}
	for i, host := range bed.Hosts {
		must(t, observe.Wait(ctx, 20*time.Second, host+" has frozen its groups", func(context.Context) (bool, string, error) {
			return timesSettled(t, host) > before[i], "", nil
		}))
	}
}

func timesSettled(t *testing.T, host string) int {
	t.Helper()
	log, err := os.ReadFile(bed.LogFile(host, "agent"))
	must(t, err)
	return strings.Count(string(log), "All groups are frozen or stopped")
}

func restoreHeartbeats(t *testing.T, ctx context.Context) {
	t.Helper()
	for _, host := range bed.Hosts[1:] {
		must(t, bed.Heal(ctx, lab.Link{A: host, B: "all"}))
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
func riddenOut(t *testing.T, ctx context.Context, length time.Duration, also []lab.Link, databases ...*database) {
	must(t, bed.Cluster.WaitOnline(ctx, recovery, "batch", "node-a"))
	servers := func() (list []string) {
		for _, db := range databases {
			list = append(list, fmt.Sprint(db.server(t, ctx), " started ", len(db.Progress().Starts), " times"))
		}
		return list
	}
	before, began := servers(), time.Now()
	cutHeartbeats(t, ctx)
	if batchRuns(ctx) {
		t.Error("the unprotected process was not stopped")
	}
	if out, err := bed.Exec(ctx, lab.Client, "curl", "-sS", "--max-time", "0.3", beside.Shop.URL); err == nil {
		t.Errorf("a host without quorum has served %s", out)
	}
	for _, link := range also {
		must(t, bed.Cut(ctx, link))
	}
	acked := databases[0].Progress().Acked
	time.Sleep(time.Until(began.Add(length)))
	if more := databases[0].Progress().Acked - acked; more > 0 {
		t.Errorf("a frozen database has acknowledged %d rows", more)
	}
	for _, link := range also {
		must(t, bed.Heal(ctx, link))
	}
	restoreHeartbeats(t, ctx)
	for _, db := range databases {
		db.intact(t, ctx)
	}
	if after := servers(); !slices.Equal(before, after) {
		t.Errorf("the servers were %q, and are %q", before, after)
	}
	must(t, observe.Wait(ctx, recovery, "the unprotected process runs again", func(ctx context.Context) (bool, string, error) {
		return batchRuns(ctx), "", nil
	}))
	must(t, observe.Wait(ctx, recovery, "an Event reports the blackout", func(ctx context.Context) (bool, string, error) {
		events, err := bed.Cluster.Events(ctx, "Node", "node-a")
		return strings.Contains(fmt.Sprint(events), "FrozenGroupsResumed"), fmt.Sprint(events), err
	}))
}

// The next agent kills what it finds frozen, and starts it again when quorum returns.
func agentDies(t *testing.T, ctx context.Context, affected, other *database) {
	host, untouched := owner(t, ctx, affected.group), other.server(t, ctx)
	cutHeartbeats(t, ctx)
	_, err := bed.Exec(ctx, host, "pkill", "-KILL", "-f", "quorate-agent run")
	must(t, err)
	must(t, observe.Wait(ctx, recovery, "the frozen server is killed", func(ctx context.Context) (bool, string, error) {
		out, err := bed.Exec(ctx, host, "pgrep", "-u", "postgres")
		return err != nil, out, nil
	}))
	restoreHeartbeats(t, ctx)
	affected.intact(t, ctx)
	other.intact(t, ctx)
	if now := other.server(t, ctx); now != untouched {
		t.Errorf("%s was %s, and is %s", other.group, untouched, now)
	}
}

// The other hosts resume their own groups and take over those of the dead one.
func hostDies(t *testing.T, ctx context.Context, affected, other *database) {
	must(t, bed.Cluster.WaitNodes(ctx, recovery, v1alpha1.NodeUp, bed.Hosts...))
	dead, untouched := owner(t, ctx, affected.group), other.server(t, ctx)
	cutHeartbeats(t, ctx)
	_, err := bed.Kill(ctx, dead)
	must(t, err)
	restoreHeartbeats(t, ctx)
	affected.intact(t, ctx)
	other.intact(t, ctx)
	if now := owner(t, ctx, affected.group); now == dead {
		t.Errorf("%s is still assigned to %s", affected.group, dead)
	}
	if now := other.server(t, ctx); now != untouched {
		t.Errorf("%s was %s, and is %s", other.group, untouched, now)
	}
	must(t, bed.Start(ctx, dead))
	must(t, bed.Cluster.WaitNodes(ctx, recovery, v1alpha1.NodeUp, bed.Hosts...))
}
