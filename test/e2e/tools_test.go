package e2e

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/e2e/internal/stalls"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

func stop(t *testing.T, p *lab.Probe) *lab.ProbeReport {
	t.Helper()
	report, err := p.Stop()
	beside.Must(t, err)
	if report.Good == 0 {
		t.Fatal("the probe had no answer at all: it proves nothing")
	}
	for _, o := range report.Outages { // one line each, because the summary of a failed test cuts long messages
		t.Logf("outage at %s for %s, from %q to %q, errors %v",
			o.Start.Wall.Format("15:04:05.000"), o.Length, o.HostBefore, o.HostAfter, o.Errors)
	}
	report.Outages = stalls.Remove(report.Outages)
	return report
}

// quiet wants no outage.
func quiet(t *testing.T, s site, p *lab.Probe) {
	t.Helper()
	for _, o := range stop(t, p).Outages {
		t.Errorf("clients of %s waited %s (from %s to %s, at %s, %d requests failed: %v)", s.Group, o.Length, o.HostBefore, o.HostAfter,
			o.Start.Wall.Format("15:04:05.000"), o.Failed, o.Errors)
	}
}

// maxStall is how long a starved machine may delay answers. It is shorter than the faults that the tests apply.
const maxStall = 2 * time.Second

// keepsRunning starts a client. The returned function checks that the same process served it throughout, and refused no request.
// Unlike quiet, it does not judge the machine's speed.
func keepsRunning(c *e2etest.Test, s site) (check func()) {
	c.Helper()
	before, p := c.Ask(s), c.Watch(s)
	return func() {
		c.Helper()
		for _, o := range stop(c.T, p).Outages {
			if moved := o.Ended && o.HostBefore != o.HostAfter; moved || o.Failed != o.Errors["timeout"] || o.Length >= maxStall {
				c.Errorf("clients of %s had an outage: %+v", s.Group, o)
			} else {
				c.Logf("answers of %s stalled for %s", s.Group, o.Length)
			}
		}
		c.WantSameProcess(before, c.Ask(s))
	}
}

// movedFrom waits until the group is online on another node than from, by a failover that is recorded with its proofs.
func movedFrom(c *e2etest.Test, s site, from string) *v1alpha1.ResourceGroup {
	c.Helper()
	c.AwaitGroup(s.Group, "online elsewhere than on "+from, func(g *v1alpha1.ResourceGroup) bool {
		f := g.Status.LastFailover
		return g.Status.State == v1alpha1.GroupOnline && g.Status.Assignment.Node != from && f != nil && f.Epoch == g.Status.Assignment.Epoch &&
			f.Phases.Total != nil
	})
	g := c.Group(s.Group)
	f := g.Status.LastFailover
	if f.From != from || f.To != g.Status.Assignment.Node {
		c.Errorf("lastFailover says %s to %s, the group went from %s to %s", f.From, f.To, from, g.Status.Assignment.Node)
	}
	if len(f.Proofs) == 0 {
		c.Error("a failover without proof")
	}
	return g
}

// epochs are the assignments of both groups, as a text to compare.
func epochs(c *e2etest.Test) string {
	c.Helper()
	var all []string
	for _, s := range []site{shop, news} {
		g := c.Group(s.Group)
		all = append(all, fmt.Sprintf("%s on %s at epoch %d", s.Group, g.Status.Assignment.Node, g.Status.Assignment.Epoch))
	}
	return strings.Join(all, ", ")
}

// nothingLeft waits until nothing of the address and mount is on any of the hosts.
func nothingLeft(c *e2etest.Test, address, mount string, on ...string) {
	c.Helper()
	script := fmt.Sprintf(`left=$(pgrep -f '[q]uorate-visits.*%[1]s' | sed 's/^/process /'
awk '$2 == "%[2]s" {print "mount " $2}' /proc/self/mounts
ip -o addr | awk '$4 ~ "^%[1]s/" {print "address " $4}')
echo "$left"; test -z "$left"`, address, mount)
	for _, host := range on {
		c.Within(20 * time.Second).Host(host).Eventually(script)
	}
}

// oneInstance wants exactly one process of the site on all hosts, and returns its pid on its host.
func oneInstance(c *e2etest.Test, s site) (string, int) {
	c.Helper()
	var where []string
	pid := 0
	for _, host := range hosts {
		out, err := c.Exec(c.Ctx, host, "pgrep", "-f", "quorate-visits.*"+s.Address)
		if err != nil {
			continue // pgrep found none
		}
		for _, line := range strings.Fields(out) {
			where = append(where, host)
			pid, _ = strconv.Atoi(line)
		}
	}
	if len(where) != 1 {
		c.Fatalf("%s has %d processes, on %v: want one", s.Group, len(where), where)
	}
	return where[0], pid
}
