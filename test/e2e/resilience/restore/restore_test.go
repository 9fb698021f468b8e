package restore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/protocol"
	"github.com/quorate/quorate/test/observe"
)

// The snapshot has the groups on formerOwner, but they run on owner. The managers run on formerOwner and standby.
const formerOwner, standby, owner = "node-a", "node-b", "node-c"

// late is how long the owner stays away from the API server after a manager leads. It exceeds every timeout of the manager.
const late = 10 * time.Second

// startLog gets a line whenever the group batch starts on a host.
const startLog = "/run/batch-starts"

// batch has no disk and no address, so nothing but the managers keeps it from running twice.
const batch = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: batch, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-a, node-b, node-c], failback: {policy: Immediate}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: batch-job, namespace: demo}
spec:
  groupName: batch
  type: GenericApplication
  genericApplication: {mode: Daemon, command: [/bin/sh, -c, "echo started >> ` + startLog + `; exec sleep 86399"]}
`

var (
	bed  *beside.Bed
	must = beside.Must
)

func TestMain(m *testing.M) {
	o := lab.Options{Name: "restore", Hosts: 3}
	os.Exit(beside.Main(m, o, "../../../../config/samples/demo", func(ctx context.Context, b *beside.Bed) error {
		bed = b
		return b.Home(ctx, beside.Shop, beside.News)
	}))
}

// TestRestoreWithNewManagers restores a snapshot whose owner of two groups is dead, while their true owner cannot reach the API
// server. Both groups prefer the standby, so a manager that forgot the operator's move would also fail them back.
func TestRestoreWithNewManagers(t *testing.T) {
	beside.Create(t, t.Context(), bed.Cluster, batch, func(context.Context) {})
	for _, autonomy := range []v1alpha1.AutonomyPolicy{v1alpha1.AutonomyDisabled, v1alpha1.AutonomyEnabled} {
		t.Run(string(autonomy), func(t *testing.T) {
			ctx := bed.Begin(t, beside.Shop, beside.Site{Group: "batch"})
			must(t, bed.Cluster.SetAutonomy(ctx, "demo", autonomy))
			must(t, bed.Home(ctx, beside.Shop, beside.Site{Group: "batch", Home: formerOwner}))
			file, oldToken := saveSnapshot(t, ctx), rollCall(t, ctx)
			must(t, errors.Join(bed.Cluster.Move(ctx, beside.Recovery, "shop", owner), bed.Cluster.Move(ctx, beside.Recovery, "batch", owner)))
			before := processes(t, ctx)

			must(t, errors.Join(bed.StopProcess(ctx, formerOwner, "manager"), bed.StopProcess(ctx, standby, "manager"), bed.StopAPI(ctx)))
			_, err := bed.Kill(ctx, formerOwner)
			must(t, err)
			must(t, bed.Cut(ctx, lab.Link{A: owner, B: protocol.API, Network: "mgmt"}))
			restoreSnapshot(t, ctx, file)
			must(t, errors.Join(bed.StartAPI(ctx), bed.StartProcess(ctx, standby, "manager")))
			awaitAnswer(t, ctx, oldToken)
			if autonomy == v1alpha1.AutonomyDisabled {
				must(t, bed.Cluster.WaitGroup(ctx, beside.Recovery, "batch", "waits for "+owner, func(g *v1alpha1.ResourceGroup) bool {
					return g.Status.Assignment.Node == formerOwner && strings.Contains(fmt.Sprint(g.Status.Conditions), "waiting for "+owner)
				}))
			}
			wantUnchanged(t, ctx, before, late)

			must(t, bed.HealAll(ctx))
			must(t, errors.Join(bed.Cluster.WaitOnline(ctx, beside.Recovery, "shop", owner), bed.Cluster.WaitOnline(ctx, beside.Recovery, "batch", owner)))
			wantUnchanged(t, ctx, before, 3*time.Second)
		})
	}
}

func rollCall(t *testing.T, ctx context.Context) string {
	t.Helper()
	var c v1alpha1.Cluster
	must(t, bed.Cluster.Get(ctx, client.ObjectKey{Name: "demo"}, &c))
	return c.Status.RollCall
}

// awaitAnswer waits until a new manager leads and the standby host has answered its roll call.
func awaitAnswer(t *testing.T, ctx context.Context, oldToken string) {
	t.Helper()
	must(t, observe.Wait(ctx, beside.Recovery, standby+" answers a new leader", func(ctx context.Context) (bool, string, error) {
		var c v1alpha1.Cluster
		n, err := bed.Cluster.Node(ctx, standby)
		if err = errors.Join(err, bed.Cluster.Get(ctx, client.ObjectKey{Name: "demo"}, &c)); err != nil {
			return false, fmt.Sprint(err), nil // the API server has only just started
		}
		_, answered := snapshot.RollCallAnswer(n.Status.Agent, c.Status.RollCall)
		return answered && c.Status.RollCall != oldToken, "token " + c.Status.RollCall, nil
	}))
}

// processes describes the groups on the surviving hosts: the process ids, and how often batch was started.
func processes(t *testing.T, ctx context.Context) string {
	t.Helper()
	var text strings.Builder
	for _, host := range []string{standby, owner} {
		out, err := bed.Exec(ctx, host, "sh", "-c",
			"pgrep -af '^sleep 86399|^[^ ]*quorate-visits.*"+beside.Shop.Address+"'; touch "+startLog+"; wc -l "+startLog)
		must(t, err)
		if want := map[string]int{standby: 1, owner: 3}[host]; strings.Count(out, "\n") != want {
			t.Fatalf("shop and batch must run on %s alone; %s has:\n%s", owner, host, out)
		}
		fmt.Fprintf(&text, "%s:\n%s", host, out)
	}
	return text.String()
}

// wantUnchanged checks for a while that no process of the groups starts or ends.
func wantUnchanged(t *testing.T, ctx context.Context, want string, length time.Duration) {
	t.Helper()
	for end := time.Now().Add(length); time.Now().Before(end); time.Sleep(500 * time.Millisecond) {
		if got := processes(t, ctx); got != want {
			t.Fatalf("the processes have changed from\n%sto\n%s", want, got)
		}
	}
}
