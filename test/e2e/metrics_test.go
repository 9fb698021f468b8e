package e2e

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/monitoring"
	"github.com/quorate/quorate/test/observe"
)

// Where the lab's agents and managers serve metrics, on their hosts.
const (
	agentMetrics   = "127.0.0.1:9345"
	managerMetrics = "127.0.0.1:9346"
)

const repository = "../.."

// TestMetrics has a real Prometheus watch a failover and a group that is stopped: every panel of the dashboard shows something, every alert can be
// evaluated, and the stopped group is still there.
func TestMetrics(t *testing.T) {
	c := bed.Begin(t)
	leadFromNodeB(c)
	managerLog := followLog(c, "node-b", "manager")
	rules, err := monitoring.ReadRules(repository)
	c.Must(err)
	panels, err := monitoring.ReadDashboard(repository)
	c.Must(err)
	prometheus := monitoring.Start(t, repository, rules, metricsTargets())
	awaitSample(c, prometheus, `sum(quorate_manager_leading) == 1 and sum(quorate_agent_info) == 3`)
	awaitSample(c, prometheus, `count(quorate_failovers_total{reason="NodeDown"}) == 2`) // the standby shows from where it will count

	c.SetDesiredState(news.Group, v1alpha1.DesiredOffline)
	c.Defer(func(c *e2etest.Test) { c.SetDesiredState(news.Group, v1alpha1.DesiredOnline) })
	c.PowerCut(shop.Home)
	c.AwaitOnline(shop.Group, "node-b")
	awaitSample(c, prometheus, fmt.Sprintf(`quorate_group_state{group=%q, state="Offline"} == 1`, news.Group))
	awaitSample(c, prometheus, fmt.Sprintf(`quorate_group_owner{group=%q, node="node-b"} == 1`, shop.Group))
	awaitSample(c, prometheus, `quorate_node_state{node="node-a", state="Down"} == 1`)
	awaitSample(c, prometheus, `ALERTS{alertname="QuorateGroupFailedOver", group="shop", alertstate="firing"}`)

	for _, p := range panels {
		for _, target := range p.Targets {
			awaitSample(c, prometheus, target.Expr)
		}
	}
	// The hosts decide if the manager needs more than half a second (J12). Its message about that begins the same way.
	logged(c, managerLog(), `"msg":"Group decided`, `"group":"demo/shop"`, `"from":"node-a"`, `"to":"node-b"`)
	logged(c, managerLog(), `"msg":"Failover completed"`, `"group":"demo/shop"`, `"proofs":["`, `"total":"`)
	health, err := prometheus.RuleHealth(c.Ctx)
	c.Must(err)
	for _, a := range rules.Alerts() {
		if health[a.Alert] != "ok" {
			t.Errorf("the rule %s is %q", a.Alert, health[a.Alert])
		}
		if _, err := prometheus.Query(c.Ctx, a.Expr); err != nil {
			t.Errorf("%s: %v", a.Alert, err)
		}
	}
}

// logged checks that a manager's log has a line with all of the parts.
func logged(c *e2etest.Test, log string, parts ...string) {
	c.Helper()
	for line := range strings.Lines(log) {
		if !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(line, part) }) {
			c.Log(line)
			return
		}
	}
	c.Errorf("the manager has logged no line with %v", parts)
}

// metricsTargets are all agents and the two managers.
func metricsTargets() []monitoring.Target {
	var targets []monitoring.Target
	add := func(job, host, address string) {
		targets = append(targets, monitoring.Target{Job: job, Dial: func(ctx context.Context) (net.Conn, error) {
			return bed.Dial(ctx, host, "tcp", address)
		}})
	}
	for i, host := range hosts {
		add("quorate-agent", host, agentMetrics)
		if i < 2 {
			add("quorate-manager", host, managerMetrics)
		}
	}
	return targets
}

// awaitSample waits until the query has an answer.
func awaitSample(c *e2etest.Test, p *monitoring.Prometheus, expr string) {
	c.Helper()
	err := observe.Wait(c.Ctx, 30*time.Second, "a sample of "+expr, func(ctx context.Context) (bool, string, error) {
		samples, err := p.Query(ctx, expr)
		return len(samples) > 0, "none", err
	})
	if err != nil {
		c.Error(err)
	}
}
