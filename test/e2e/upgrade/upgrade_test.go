package upgrade

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

var sites = []beside.Site{beside.Shop, beside.News}

// TestRollingUpgrade upgrades a cluster as docs/upgrade.md says: definitions, managers, then one agent after the other. No client notices, no process is
// started anew and no group moves. While old and new programs work together, and at the end, the groups of a host that dies go on elsewhere.
func TestRollingUpgrade(t *testing.T) { fromEachRelease(t, rollingUpgrade, agent, manager) }

func rollingUpgrade(t *testing.T) {
	c := startOldCluster(t)
	if older.version == newer.version {
		t.Fatalf("both releases call themselves %s: nobody could tell them apart", older.version)
	}
	kubeconfig := beside.AdminKubeconfig(t, c.Lab)
	wantAgents(c, map[string]*release{"node-a": older, "node-b": older, "node-c": older})
	workloads = startWorkloads(c)

	// Somebody is early: a new agent tells an API server with the old definitions what these know. Then the old one takes over again.
	unnoticed(c, "a new agent on node-a, too early", func() { replaceAgent(c, "node-a", newer) })
	unnoticed(c, "the old agent on node-a again", func() { replaceAgent(c, "node-a", older) })

	unnoticed(c, "new definitions, roles and policies", func() { c.Must(newer.define(c.Ctx, kubeconfig)) })
	unnoticed(c, "new managers", func() {
		replaceManagers(c, newer)
		wantUpgraded(c, metav1.ConditionFalse, "node-a ("+older.version+"), node-b ("+older.version+"), node-c ("+older.version+")")
	})
	upgradeWithPendingJournal(c)
	unnoticed(c, "a new agent on node-a", func() { replaceAgent(c, "node-a", newer) })
	unnoticed(c, "a new agent on node-b", func() { replaceAgent(c, "node-b", newer) })

	dies(c, beside.Shop, "node-a", "node-c")
	c.Must(older.install(programs, agent)) // node-c is to come back as it was
	dies(c, beside.News, "node-c", "node-b")
	wantAgents(c, map[string]*release{"node-a": newer, "node-b": newer, "node-c": older})

	unnoticed(c, "a new agent on node-c", func() { replaceAgent(c, "node-c", newer) })
	wantAgents(c, map[string]*release{"node-a": newer, "node-b": newer, "node-c": newer})
	wantUpgraded(c, metav1.ConditionTrue, "all agents and the manager have version "+newer.version)
	dies(c, beside.News, "node-b", "node-c")

	unnoticed(c, "a rollback of node-b", func() { replaceAgent(c, "node-b", older) })
	unnoticed(c, "a rollback of the managers", func() { replaceManagers(c, older) })
	unnoticed(c, "a rollback of the other agents", func() {
		replaceAgent(c, "node-a", older)
		replaceAgent(c, "node-c", older)
	})
	guardianStops(c, beside.News)
	checkWorkloads(c)
}

// TestUpgradeFromLastRelease is the short form of TestRollingUpgrade: no rollbacks, shares or database.
func TestUpgradeFromLastRelease(t *testing.T) {
	e2etest.Long(t)
	releases := origins(t)
	useReleases(t, releases[len(releases)-1], agent, manager)
	c := startOldCluster(t)
	workloads = nil
	wantAgents(c, map[string]*release{"node-a": older, "node-b": older, "node-c": older})

	unnoticed(c, "new definitions and managers, and a new agent on node-a", func() {
		c.Must(newer.define(c.Ctx, beside.AdminKubeconfig(t, c.Lab)))
		replaceManagers(c, newer)
		replaceAgent(c, "node-a", newer)
	})
	dies(c, beside.Shop, "node-a", "node-c")
	unnoticed(c, "new agents on the other hosts", func() {
		replaceAgent(c, "node-b", newer)
		replaceAgent(c, "node-c", newer)
	})
	wantUpgraded(c, metav1.ConditionTrue, "all agents and the manager have version "+newer.version)
	dies(c, beside.News, "node-b", "node-c")
}

func replaceManagers(c *e2etest.Test, r *release) {
	c.Helper()
	c.Must(r.install(programs, manager))
	for _, host := range c.Hosts {
		c.Must(c.StopProcess(c.Ctx, host, "manager"))
		c.Must(c.StartProcess(c.Ctx, host, "manager"))
	}
}

// replaceAgent installs the agent of a release on a host, as its package does, and waits until it has taken over.
func replaceAgent(c *e2etest.Test, host string, r *release) {
	c.Helper()
	restartAgent(c, host, r)
	wantAgents(c, map[string]*release{host: r})
}

// restartAgent is the part of replaceAgent that needs no API server.
func restartAgent(c *e2etest.Test, host string, r *release) {
	c.Helper()
	c.Must(r.install(programs, agent))
	c.Host(host).Exec("pkill", "-TERM", "-f", "quorate-agent run")
	c.AwaitAgent(host, "has quorum with "+r.version, func(s *nodeagent.LocalStatus) bool {
		return s.Version == r.version && s.Acting
	})
	if r == newer {
		wantNewGuardian(c, host)
	}
}

// wantAgents waits until the hosts report agents of these releases.
func wantAgents(c *e2etest.Test, want map[string]*release) {
	c.Helper()
	for host, r := range want {
		c.AwaitNode(host, "runs "+r.version, func(n *v1alpha1.Node) bool {
			return n.Status.Agent.Version == r.version && n.Status.State == v1alpha1.NodeUp
		})
	}
}

// wantUpgraded waits until the Cluster's condition Upgraded says so.
func wantUpgraded(c *e2etest.Test, status metav1.ConditionStatus, message string) {
	c.Helper()
	c.AwaitCluster("Upgraded is "+string(status), func(demo *v1alpha1.Cluster) bool {
		is := meta.FindStatusCondition(demo.Status.Conditions, v1alpha1.ClusterConditionUpgraded)
		return is != nil && is.Status == status && strings.Contains(is.Message, message) && demo.Status.FunctionalLevel > 0
	})
}

// unnoticed replaces something while clients ask all the time. None of them may wait, and the same processes answer, at the same epochs.
func unnoticed(c *e2etest.Test, what string, replace func()) {
	c.Helper()
	c.Must(c.Home(c.Ctx, sites...))
	before := bearings(c)
	shop, news := c.Watch(beside.Shop), c.Watch(beside.News)
	replace()
	time.Sleep(5 * time.Second) // what goes wrong does so when promises and checks are due
	beside.Quiet(c.T, shop)
	beside.Quiet(c.T, news)
	if after := bearings(c); after != before {
		c.Errorf("%s: before %s, after %s", what, before, after)
	}
	c.Logf("%s: %s", what, before)
}

// bearings are where each group runs, since when, and which process answers its clients.
func bearings(c *e2etest.Test) string {
	c.Helper()
	text := checkWorkloads(c)
	for _, s := range sites {
		g := c.Group(s.Group)
		app := c.Resource(s.Group + "-web")
		v := c.Visited(s)
		text += fmt.Sprintf("%s by process %d of %s at epoch %d after %d restarts; ", s.Group, v.PID, v.Host, g.Status.Assignment.Epoch, app.Status.Restarts)
	}
	return text
}

// dies cuts the power of a host that serves a group. The group goes on elsewhere, with what its clients had left there, and the host comes back.
func dies(c *e2etest.Test, s beside.Site, host, next string) {
	c.Helper()
	c.Must(c.Home(c.Ctx, sites...))
	if host != s.Home {
		c.Move(s.Group, host)
	}
	moveWorkloads(c, host)
	was := c.Visited(s)
	c.PowerCut(host)
	now := c.Served(s, host)
	if was.Host != host || now.Host != next || now.Count <= was.Count {
		c.Errorf("%s was served by %s with %d visits, and is by %s with %d; want %s after %s", s.Group, was.Host, was.Count, now.Host, now.Count, next, host)
	}
	c.Logf("%s died, and %s is served by %s", host, s.Group, now.Host)
	c.PowerOn(host)
	c.AwaitUp(c.Hosts...)
	checkWorkloads(c)
}
