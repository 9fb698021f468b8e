package upgrade

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/observe"
)

var sites = []beside.Site{beside.Shop, beside.News}

// TestRollingUpgrade upgrades a cluster as docs/upgrade.md says: definitions, managers, then one agent after the other. No client notices, no process is
// started anew and no group moves. While old and new programs work together, and at the end, the groups of a host that dies go on elsewhere.
func TestRollingUpgrade(t *testing.T) { fromEachRelease(t, rollingUpgrade, agent, manager) }

func rollingUpgrade(t *testing.T) {
	startOldCluster(t)
	ctx, cancel := context.WithTimeout(context.Background(), 15*time.Minute)
	t.Cleanup(func() {
		if t.Failed() {
			bed.Dump(t, sites...)
		}
		cancel()
	})
	if older.version == newer.version {
		t.Fatalf("both releases call themselves %s: nobody could tell them apart", older.version)
	}
	beside.Audit(t, bed.Lab)
	kubeconfig := beside.AdminKubeconfig(t, bed.Lab)
	wantAgents(t, ctx, map[string]*release{"node-a": older, "node-b": older, "node-c": older})
	workloads = startWorkloads(t, ctx)

	// Somebody is early: a new agent tells an API server with the old definitions what these know. Then the old one takes over again.
	unnoticed(t, ctx, "a new agent on node-a, too early", func() { replaceAgent(t, ctx, "node-a", newer) })
	unnoticed(t, ctx, "the old agent on node-a again", func() { replaceAgent(t, ctx, "node-a", older) })

	unnoticed(t, ctx, "new definitions, roles and policies", func() { must(t, newer.define(ctx, kubeconfig)) })
	unnoticed(t, ctx, "new managers", func() {
		replaceManagers(t, ctx, newer)
		wantUpgraded(t, ctx, metav1.ConditionFalse, "node-a ("+older.version+"), node-b ("+older.version+"), node-c ("+older.version+")")
	})
	upgradeWithPendingJournal(t, ctx)
	unnoticed(t, ctx, "a new agent on node-a", func() { replaceAgent(t, ctx, "node-a", newer) })
	unnoticed(t, ctx, "a new agent on node-b", func() { replaceAgent(t, ctx, "node-b", newer) })

	dies(t, ctx, beside.Shop, "node-a", "node-c")
	must(t, older.install(programs, agent)) // node-c is to come back as it was
	dies(t, ctx, beside.News, "node-c", "node-b")
	wantAgents(t, ctx, map[string]*release{"node-a": newer, "node-b": newer, "node-c": older})

	unnoticed(t, ctx, "a new agent on node-c", func() { replaceAgent(t, ctx, "node-c", newer) })
	wantAgents(t, ctx, map[string]*release{"node-a": newer, "node-b": newer, "node-c": newer})
	wantUpgraded(t, ctx, metav1.ConditionTrue, "all agents and the manager have version "+newer.version)
	dies(t, ctx, beside.News, "node-b", "node-c")

	unnoticed(t, ctx, "a rollback of node-b", func() { replaceAgent(t, ctx, "node-b", older) })
	unnoticed(t, ctx, "a rollback of the managers", func() { replaceManagers(t, ctx, older) })
	unnoticed(t, ctx, "a rollback of the other agents", func() {
		replaceAgent(t, ctx, "node-a", older)
		replaceAgent(t, ctx, "node-c", older)
	})
	guardianStops(t, ctx, beside.News)
	checkWorkloads(t, ctx)
}

func replaceManagers(t *testing.T, ctx context.Context, r *release) {
	t.Helper()
	must(t, r.install(programs, manager))
	for _, host := range bed.Hosts {
		must(t, bed.StopProcess(ctx, host, "manager"))
		must(t, bed.StartProcess(ctx, host, "manager"))
	}
}

// replaceAgent installs the agent of a release on a host, as its package does, and waits until it has taken over.
func replaceAgent(t *testing.T, ctx context.Context, host string, r *release) {
	t.Helper()
	restartAgent(t, ctx, host, r)
	wantAgents(t, ctx, map[string]*release{host: r})
}

// restartAgent is the part of replaceAgent that needs no API server.
func restartAgent(t *testing.T, ctx context.Context, host string, r *release) {
	t.Helper()
	must(t, r.install(programs, agent))
	if out, err := bed.Exec(ctx, host, "pkill", "-TERM", "-f", "quorate-agent run"); err != nil {
		t.Fatalf("ending the agent of %s: %v: %s", host, err, out)
	}
	must(t, observe.Wait(ctx, beside.Recovery, host+" has quorum with "+r.version, func(ctx context.Context) (bool, string, error) {
		s, err := observe.AgentStatus(ctx, bed, host)
		return err == nil && s.Version == r.version && s.Acting, fmt.Sprintf("%+v, %v", s, err), nil
	}))
	if r == newer {
		wantNewGuardian(t, ctx, host)
	}
}

// wantAgents waits until the hosts report agents of these releases.
func wantAgents(t *testing.T, ctx context.Context, want map[string]*release) {
	t.Helper()
	for host, r := range want {
		must(t, observe.Wait(ctx, beside.Recovery, host+" runs "+r.version, func(ctx context.Context) (bool, string, error) {
			n, err := bed.Cluster.Node(ctx, host)
			if err != nil || n.Status.Agent == nil {
				return false, "no report", err
			}
			return n.Status.Agent.Version == r.version && n.Status.State == v1alpha1.NodeUp, fmt.Sprintf("%s, %s", n.Status.Agent.Version, n.Status.State), nil
		}))
	}
}

// wantUpgraded waits until the Cluster's condition Upgraded says so.
func wantUpgraded(t *testing.T, ctx context.Context, status metav1.ConditionStatus, message string) {
	t.Helper()
	must(t, observe.Wait(ctx, beside.Recovery, "Upgraded is "+string(status), func(ctx context.Context) (bool, string, error) {
		var c v1alpha1.Cluster
		err := bed.Cluster.Get(ctx, client.ObjectKey{Name: "demo"}, &c)
		is := meta.FindStatusCondition(c.Status.Conditions, v1alpha1.ClusterConditionUpgraded)
		if err != nil || is == nil {
			return false, "no condition", err
		}
		return is.Status == status && strings.Contains(is.Message, message) && c.Status.FunctionalLevel > 0, fmt.Sprintf("%s, level %d: %s", is.Status, c.Status.FunctionalLevel, is.Message), nil
	}))
}

// unnoticed replaces something while clients ask all the time. None of them may wait, and the same processes answer, at the same epochs.
func unnoticed(t *testing.T, ctx context.Context, what string, replace func()) {
	t.Helper()
	must(t, bed.Home(ctx, sites...))
	before := bearings(t, ctx)
	shop, news := bed.Watch(t, ctx, beside.Shop), bed.Watch(t, ctx, beside.News)
	replace()
	time.Sleep(5 * time.Second) // what goes wrong does so when promises and checks are due
	beside.Quiet(t, shop)
	beside.Quiet(t, news)
	if after := bearings(t, ctx); after != before {
		t.Errorf("%s: before %s, after %s", what, before, after)
	}
	t.Logf("%s: %s", what, before)
}

// bearings are where each group runs, since when, and which process answers its clients.
func bearings(t *testing.T, ctx context.Context) string {
	t.Helper()
	text := checkWorkloads(t, ctx)
	for _, s := range sites {
		g, err := bed.Cluster.Group(ctx, s.Group)
		must(t, err)
		app, err := bed.Cluster.Resource(ctx, s.Group+"-web")
		must(t, err)
		v := bed.Visited(t, ctx, s)
		text += fmt.Sprintf("%s by process %d of %s at epoch %d after %d restarts; ", s.Group, v.PID, v.Host, g.Status.Assignment.Epoch, app.Status.Restarts)
	}
	return text
}

// dies cuts the power of a host that serves a group. The group goes on elsewhere, with what its clients had left there, and the host comes back.
func dies(t *testing.T, ctx context.Context, s beside.Site, host, next string) {
	t.Helper()
	must(t, bed.Home(ctx, sites...))
	if host != s.Home {
		must(t, bed.Cluster.Move(ctx, beside.Recovery, s.Group, host))
	}
	moveWorkloads(t, ctx, host)
	was := bed.Visited(t, ctx, s)
	_, err := bed.Kill(ctx, host)
	must(t, err)
	now := bed.Served(t, ctx, s, host)
	if was.Host != host || now.Host != next || now.Count <= was.Count {
		t.Errorf("%s was served by %s with %d visits, and is by %s with %d; want %s after %s", s.Group, was.Host, was.Count, now.Host, now.Count, next, host)
	}
	t.Logf("%s died, and %s is served by %s", host, s.Group, now.Host)
	must(t, bed.Start(ctx, host))
	must(t, bed.Cluster.WaitNodes(ctx, beside.Recovery, v1alpha1.NodeUp, bed.Hosts...))
	checkWorkloads(t, ctx)
}
