package stale

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// bound is how long status may show a state that is no longer true.
const bound = 10 * time.Second

// wantUnknown checks every view of a cluster in which no agent reports.
func wantUnknown(c *e2etest.Test, watched string, health overview.Health, reason string, statusCode int) {
	contains(c.T, watched, "-> "+string(health), "qnode/node-c: Up -> Unknown", "-> Unknown on node-", "ReporterSilent")
	var all sync.WaitGroup
	for _, kubeconfig := range clients(c) {
		all.Go(func() {
			v := status(c, kubeconfig)
			if v.Health != health || !v.Stale || v.Quorum.Quorate || v.Nodes[0].State != "Unknown" || v.Groups[0].State != "Unknown" || v.Groups[0].Ready {
				c.Errorf("%s: %+v", kubeconfig, v)
			}
		})
	}
	for line, want := range map[string]int{"status": statusCode, "tree": 0, "quorum": 4, "disks": 0, "explain rg/shop -n demo": 0} {
		all.Go(func() {
			out, code := plugin(c, line)
			if code != want || !strings.Contains(out, reason) {
				c.Errorf("%s: exit code %d, want %d and %s", line, code, want, reason)
			}
			c.Logf("%s:\n%s", line, out)
		})
	}
	all.Wait()
}

func TestNoFalseAlarm(t *testing.T) {
	c := bed.Begin(t)
	watched := watchHealthy(c)
	kubeconfigs := clients(c)
	neverStale := func() {
		for end := time.Now().Add(bound); time.Now().Before(end); time.Sleep(500 * time.Millisecond) {
			for _, kubeconfig := range kubeconfigs {
				if v := status(c, kubeconfig); v.Stale || v.Health == overview.Unknown {
					t.Fatalf("%s: %+v", kubeconfig, v)
				}
			}
		}
	}
	neverStale()
	lead(c)
	c.PowerCut("node-a") // the reporter and the leading manager
	neverStale()
	c.Served(beside.Shop, "node-a")
	awaitText(c, watched, "qnode/node-a: Up -> Down")
	if out, _ := plugin(c, "tree"); strings.Contains(out, "which is down") {
		t.Errorf("resources keep a message about their previous owner:\n%s", out)
	}
	if strings.Contains(watched(), "Silent") {
		t.Error("the watch reported silence")
	}
}

// lead makes the manager on node-a the leader.
func lead(c *e2etest.Test) {
	c.Must(c.StopProcess(c.Ctx, "node-b", "manager"))
	awaitText(c, func() string { return metrics(c.Ctx) }, "quorate_manager_leading 1")
	c.Must(c.StartProcess(c.Ctx, "node-b", "manager"))
	awaitText(c, func() string {
		out, _ := c.Exec(c.Ctx, "node-b", "curl", "-sS", "http://"+managerMetrics+"/metrics")
		return out
	}, "quorate_failovers_total") // the standby has filled its cache
}

func metrics(ctx context.Context) string {
	out, _ := bed.Exec(ctx, "node-a", "curl", "-sS", "http://"+managerMetrics+"/metrics") // callers check the text
	return out
}

func TestQuorumLostWithoutManager(t *testing.T) {
	c := bed.Begin(t)
	watched := watchHealthy(c)
	c.PowerCut("node-a", "node-b")
	time.Sleep(bound)
	wantUnknown(c, watched(), overview.Unknown, "ManagerSilent", 2)
	c.RepairLab()
	awaitText(c, watched, "resolved: qcl/demo: ManagerSilent")
	awaitText(c, watched, "-> Online on node-")
}

func TestQuorumLostWithManager(t *testing.T) {
	c := bed.Begin(t)
	watched := watchHealthy(c)
	lead(c)
	c.PowerCut("node-b", "node-c")
	time.Sleep(bound)
	printed := watched()
	demo := c.DemoCluster()
	if st := demo.Status; st.Quorate || st.NodesUp != 0 || st.GroupsOnline != 0 || meta.IsStatusConditionTrue(st.Conditions, v1alpha1.ClusterConditionNetworksUp) {
		t.Errorf("cluster status: %+v", st)
	}
	g := c.Group("shop")
	if !meta.IsStatusConditionPresentAndEqual(g.Status.Conditions, v1alpha1.GroupConditionOnline, metav1.ConditionUnknown) {
		t.Errorf("group conditions: %+v", g.Status.Conditions)
	}
	scraped := metrics(c.Ctx)
	contains(t, scraped, `quorate_cluster_quorate{cluster="demo"} 0`, `group="shop",namespace="demo",state="Unknown"} 1`)
	for line := range strings.Lines(scraped) {
		if strings.HasSuffix(line, "} 1\n") && (strings.Contains(line, `state="Online"`) || strings.Contains(line, `state="Up"`)) {
			t.Errorf("stale metric: %s", line)
		}
	}
	wantUnknown(c, printed, overview.Unhealthy, "ReporterSilent", 1)
}

func TestAllHostsDead(t *testing.T) {
	c := bed.Begin(t)
	watched := watchHealthy(c)
	c.PowerCut(c.Hosts...)
	time.Sleep(bound)
	wantUnknown(c, watched(), overview.Unknown, "ManagerSilent", 2)
}

func TestManagersStopped(t *testing.T) {
	c := bed.Begin(t)
	watched := watchHealthy(c)
	for _, host := range c.Hosts[:2] {
		c.Must(c.StopProcess(c.Ctx, host, "manager"))
		t.Cleanup(func() { c.Must(c.StartProcess(c.Ctx, host, "manager")) })
	}
	time.Sleep(bound)
	contains(t, watched(), "-> Unknown", "ManagerSilent")
	if v := status(c, c.Kubeconfig()); v.Health != overview.Unknown || !v.Quorum.Quorate {
		t.Errorf("want unknown health, and quorum: %+v", v)
	}
}

func TestWatchLosesAPIServer(t *testing.T) {
	for name, fail := range map[string]func(context.Context) error{"frozen": bed.FreezeAPI, "stopped": bed.StopAPI} {
		t.Run(name, func(t *testing.T) {
			c := bed.Begin(t)
			watched := watchHealthy(c)
			c.Must(fail(c.Ctx))
			time.Sleep(bound)
			contains(t, watched(), "-> Unknown", "APIUnreachable")
			c.RepairLab()
			awaitText(c, watched, "-> Healthy")
		})
	}
}
