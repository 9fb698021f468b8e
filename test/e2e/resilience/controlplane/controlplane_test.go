package controlplane

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

var (
	bed        *beside.Bed
	shop, news = beside.Shop, beside.News
	must       = beside.Must
	// managers are the hosts that run a manager. The API server runs on none of the hosts.
	managers = []string{"node-a", "node-b"}
)

// The samples are applied unchanged: a new installation has autonomy.
func TestMain(m *testing.M) {
	o := lab.Options{Name: "controlplane", Hosts: 3}
	os.Exit(beside.Main(m, o, "../../../../config/samples/demo", func(ctx context.Context, b *beside.Bed) error {
		bed = b
		return b.Home(ctx, shop, news)
	}))
}

func begin(t *testing.T) context.Context {
	t.Helper()
	ctx := bed.Begin(t, shop, news)
	must(t, bed.Home(ctx, shop, news))
	must(t, observe.WaitJournal(ctx, beside.Recovery, bed, false, bed.Hosts...))
	awaitCondition(t, ctx, metav1.ConditionTrue, v1alpha1.ReasonReady)
	return ctx
}

// awaitCondition waits for the Cluster's condition AutonomyReady.
func awaitCondition(t *testing.T, ctx context.Context, status metav1.ConditionStatus, reason string) {
	t.Helper()
	must(t, observe.Wait(ctx, beside.Recovery, "AutonomyReady is "+reason, func(ctx context.Context) (bool, string, error) {
		cluster := &v1alpha1.Cluster{}
		err := bed.Cluster.Get(ctx, client.ObjectKey{Name: "demo"}, cluster)
		c := meta.FindStatusCondition(cluster.Status.Conditions, v1alpha1.ClusterConditionAutonomyReady)
		return c != nil && c.Status == status && c.Reason == reason, fmt.Sprintf("%+v, %v", c, err), nil
	}))
}

// awaitComplaint waits until a kubectl quorate command fails and prints the text.
func awaitComplaint(t *testing.T, ctx context.Context, command, text string) {
	t.Helper()
	must(t, observe.Wait(ctx, beside.Recovery, command+" reports "+text, func(ctx context.Context) (bool, string, error) {
		c := exec.CommandContext(ctx, filepath.Join(os.Getenv("QUORATE_BIN"), "kubectl-quorate"), command, "--kubeconfig", bed.Kubeconfig())
		out, err := c.CombinedOutput()
		return err != nil && strings.Contains(string(out), text), string(out), nil
	}))
}

// powerOff cuts the power of the site's owner and returns the first answer of the next one.
func powerOff(t *testing.T, ctx context.Context, s beside.Site) (lost string, next beside.Visit) {
	t.Helper()
	lost = bed.Visited(t, ctx, s).Host
	_, err := bed.Kill(ctx, lost)
	must(t, err)
	return lost, bed.Served(t, ctx, s, lost)
}

// Without any manager, two hosts fail one after the other. A manager then records the result and restarts nothing.
func TestManagersDead(t *testing.T) {
	ctx := begin(t)
	must(t, bed.Cluster.Move(ctx, beside.Recovery, shop.Group, "node-c"))
	before, err := bed.Cluster.Group(ctx, shop.Group)
	must(t, err)
	for _, host := range managers {
		must(t, bed.StopProcess(ctx, host, "manager"))
		t.Cleanup(func() { must(t, bed.StartProcess(ctx, host, "manager")) })
	}

	first, _ := powerOff(t, ctx, shop)
	must(t, bed.Start(ctx, first)) // node-c runs no manager
	must(t, observe.WaitJournal(ctx, beside.Recovery, bed, true, first))
	second, served := powerOff(t, ctx, shop)
	bed.Served(t, ctx, news, second)
	awaitComplaint(t, ctx, "status", v1alpha1.ProblemJournalPending)
	unchanged, err := bed.Cluster.Group(ctx, shop.Group)
	must(t, err)
	if got, want := unchanged.Status.Assignment.Epoch, before.Status.Assignment.Epoch; got != want {
		t.Fatalf("the API has epoch %d instead of %d: a manager was running", got, want)
	}

	survivor := managers[0]
	if survivor == second {
		survivor = managers[1]
	}
	must(t, bed.StartProcess(ctx, survivor, "manager"))
	must(t, observe.WaitJournal(ctx, beside.Recovery, bed, false, survivor, first))
	must(t, bed.Cluster.WaitOnline(ctx, beside.Recovery, shop.Group, served.Host))
	awaitCondition(t, ctx, metav1.ConditionTrue, v1alpha1.ReasonReady)
	if now := bed.Visited(t, ctx, shop); now.Host != served.Host || now.PID != served.PID {
		t.Errorf("the hand-back restarted the site: %+v before, %+v after", served, now)
	}
	must(t, bed.Start(ctx, second))
}

// A firewall blocks the mesh in the middle of an API outage. The manager must take over again.
func TestMeshBlocked(t *testing.T) {
	ctx := begin(t)
	must(t, bed.Cluster.Move(ctx, beside.Recovery, shop.Group, "node-c"))
	must(t, bed.StopAPI(ctx))
	must(t, observe.WaitJournal(ctx, beside.Recovery, bed, true, bed.Hosts...))
	const firewall = "add table inet firewall; add chain inet firewall input { type filter hook input priority 0; }; " +
		"add rule inet firewall input tcp dport 3343 drop; add rule inet firewall input tcp sport 3343 drop"
	open := func() {
		for _, host := range bed.Hosts {
			_, _ = bed.Exec(ctx, host, "nft", "delete table inet firewall") // a host that has rebooted has none
		}
	}
	t.Cleanup(open)
	for _, host := range bed.Hosts {
		_, err := bed.Exec(ctx, host, "nft", firewall)
		must(t, err)
	}
	must(t, bed.StartAPI(ctx))
	must(t, observe.WaitJournal(ctx, beside.Recovery, bed, false, bed.Hosts...))

	awaitCondition(t, ctx, metav1.ConditionFalse, v1alpha1.ProblemMeshBlocked)
	awaitComplaint(t, ctx, "status", v1alpha1.ProblemMeshBlocked)
	awaitComplaint(t, ctx, "validate", v1alpha1.ProblemMeshBlocked)

	lost, served := powerOff(t, ctx, shop)
	must(t, bed.Cluster.WaitOnline(ctx, beside.Recovery, shop.Group, served.Host))
	open()
	must(t, bed.Start(ctx, lost))
	awaitCondition(t, ctx, metav1.ConditionTrue, v1alpha1.ReasonReady)
}
