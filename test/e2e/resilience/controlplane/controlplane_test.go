package controlplane

import (
	"context"
	"os"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

var (
	shop, news = beside.Shop, beside.News
	// managers are the hosts that run a manager. The API server runs on none of the hosts.
	managers = []string{"node-a", "node-b"}
)

var bed = &e2etest.Suite{Options: lab.Options{Name: "controlplane"}, Sites: e2etest.Demo}

// The samples are applied unchanged: a new installation has autonomy.
func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

// awaitAutonomy waits until the hosts follow the API server, and could decide without it.
func awaitAutonomy(c *e2etest.Test) {
	c.Helper()
	c.AwaitJournal(false, c.Hosts...)
	awaitCondition(c, metav1.ConditionTrue, v1alpha1.ReasonReady)
}

// awaitCondition waits for the Cluster's condition AutonomyReady.
func awaitCondition(c *e2etest.Test, status metav1.ConditionStatus, reason string) {
	c.Helper()
	c.AwaitCluster("AutonomyReady is "+reason, func(demo *v1alpha1.Cluster) bool {
		condition := meta.FindStatusCondition(demo.Status.Conditions, v1alpha1.ClusterConditionAutonomyReady)
		return condition != nil && condition.Status == status && condition.Reason == reason
	})
}

// awaitComplaint waits until a kubectl quorate command fails and prints the text.
func awaitComplaint(c *e2etest.Test, command, text string) {
	c.Helper()
	c.Await(command+" reports "+text, func(context.Context) (bool, string, error) {
		out, code := c.TryQuorate(command)
		return code != 0 && strings.Contains(out, text), out, nil
	})
}

// powerOff cuts the power of the site's owner and returns the first answer of the next one.
func powerOff(c *e2etest.Test, s beside.Site) (lost string, next beside.Visit) {
	c.Helper()
	lost = c.Visited(s).Host
	c.PowerCut(lost)
	return lost, c.Served(s, lost)
}

// Without any manager, two hosts fail one after the other. A manager then records the result and restarts nothing.
func TestManagersDead(t *testing.T) {
	c := bed.Begin(t)
	awaitAutonomy(c)
	c.Move(shop.Group, "node-c")
	before := c.Group(shop.Group)
	for _, host := range managers {
		c.Must(c.StopProcess(c.Ctx, host, "manager"))
		t.Cleanup(func() { c.Must(c.StartProcess(c.Ctx, host, "manager")) })
	}

	first, _ := powerOff(c, shop)
	c.PowerOn(first) // node-c runs no manager
	c.AwaitJournal(true, first)
	second, served := powerOff(c, shop)
	c.Served(news, second)
	awaitComplaint(c, "status", v1alpha1.ProblemJournalPending)
	unchanged := c.Group(shop.Group)
	if got, want := unchanged.Status.Assignment.Epoch, before.Status.Assignment.Epoch; got != want {
		t.Fatalf("the API has epoch %d instead of %d: a manager was running", got, want)
	}

	survivor := managers[0]
	if survivor == second {
		survivor = managers[1]
	}
	c.Must(c.StartProcess(c.Ctx, survivor, "manager"))
	c.AwaitJournal(false, survivor, first)
	c.AwaitOnline(shop.Group, served.Host)
	awaitCondition(c, metav1.ConditionTrue, v1alpha1.ReasonReady)
	c.WantSameProcess(served, c.Visited(shop))
	c.PowerOn(second)
}

// A firewall blocks the mesh in the middle of an API outage. The manager must take over again.
func TestMeshBlocked(t *testing.T) {
	c := bed.Begin(t)
	awaitAutonomy(c)
	c.Move(shop.Group, "node-c")
	c.Must(c.StopAPI(c.Ctx))
	c.AwaitJournal(true, c.Hosts...)
	const firewall = "add table inet firewall; add chain inet firewall input { type filter hook input priority 0; }; " +
		"add rule inet firewall input tcp dport 3343 drop; add rule inet firewall input tcp sport 3343 drop"
	open := func() {
		for _, host := range c.Hosts {
			_, _ = c.Exec(c.Ctx, host, "nft", "delete table inet firewall") // a host that has rebooted has none
		}
	}
	t.Cleanup(open)
	for _, host := range c.Hosts {
		c.Host(host).Exec("nft", firewall)
	}
	c.Must(c.StartAPI(c.Ctx))
	c.AwaitJournal(false, c.Hosts...)

	awaitCondition(c, metav1.ConditionFalse, v1alpha1.ProblemMeshBlocked)
	awaitComplaint(c, "status", v1alpha1.ProblemMeshBlocked)
	awaitComplaint(c, "validate", v1alpha1.ProblemMeshBlocked)

	lost, served := powerOff(c, shop)
	c.AwaitOnline(shop.Group, served.Host)
	open()
	c.PowerOn(lost)
	awaitCondition(c, metav1.ConditionTrue, v1alpha1.ReasonReady)
}
