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
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/protocol"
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

var bed = &e2etest.Suite{Options: lab.Options{Name: "restore"}, Sites: e2etest.Demo}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

// TestRestoreWithNewManagers restores a snapshot whose owner of two groups is dead, while their true owner cannot reach the API
// server. Both groups prefer the standby, so a manager that forgot the operator's move would also fail them back.
func TestRestoreWithNewManagers(t *testing.T) {
	bed.BeginUnaudited(t, "it only creates the group for its subtests").Create(batch)
	for _, autonomy := range []v1alpha1.AutonomyPolicy{v1alpha1.AutonomyDisabled, v1alpha1.AutonomyEnabled} {
		t.Run(string(autonomy), func(t *testing.T) {
			c := bed.BeginUnaudited(t, "the restored API server names an owner that is long out of date")
			c.Must(c.Cluster.SetAutonomy(c.Ctx, "demo", autonomy))
			c.Must(c.Home(c.Ctx, beside.Shop, beside.Site{Group: "batch", Home: formerOwner}))
			file, oldToken := saveSnapshot(c), rollCall(c)
			c.Must(errors.Join(c.Cluster.Move(c.Ctx, beside.Recovery, "shop", owner), c.Cluster.Move(c.Ctx, beside.Recovery, "batch", owner)))
			before := processes(c)

			c.Must(errors.Join(c.StopProcess(c.Ctx, formerOwner, "manager"), c.StopProcess(c.Ctx, standby, "manager"), c.StopAPI(c.Ctx)))
			c.PowerCut(formerOwner)
			c.Must(c.Cut(c.Ctx, lab.Link{A: owner, B: protocol.API, Network: "mgmt"}))
			restoreSnapshot(c, file)
			c.Must(errors.Join(c.StartAPI(c.Ctx), c.StartProcess(c.Ctx, standby, "manager")))
			awaitAnswer(c, oldToken)
			if autonomy == v1alpha1.AutonomyDisabled {
				c.AwaitGroup("batch", "waits for "+owner, func(g *v1alpha1.ResourceGroup) bool {
					return g.Status.Assignment.Node == formerOwner && strings.Contains(fmt.Sprint(g.Status.Conditions), "waiting for "+owner)
				})
			}
			wantUnchanged(c, before, late)

			c.Must(c.HealAll(c.Ctx))
			c.Must(errors.Join(c.Cluster.WaitOnline(c.Ctx, beside.Recovery, "shop", owner), c.Cluster.WaitOnline(c.Ctx, beside.Recovery, "batch", owner)))
			wantUnchanged(c, before, 3*time.Second)
		})
	}
}

func rollCall(c *e2etest.Test) string {
	c.Helper()
	return c.DemoCluster().Status.RollCall
}

// awaitAnswer waits until a new manager leads and the standby host has answered its roll call.
func awaitAnswer(c *e2etest.Test, oldToken string) {
	c.Helper()
	c.Await(standby+" answers a new leader", func(ctx context.Context) (bool, string, error) {
		var demo v1alpha1.Cluster
		n, err := c.Cluster.Node(ctx, standby)
		if err = errors.Join(err, c.Cluster.Get(ctx, client.ObjectKey{Name: "demo"}, &demo)); err != nil {
			return false, fmt.Sprint(err), nil // the API server has only just started
		}
		_, answered := snapshot.RollCallAnswer(n.Status.Agent, demo.Status.RollCall)
		return answered && demo.Status.RollCall != oldToken, "token " + demo.Status.RollCall, nil
	})
}

// processes describes the groups on the surviving hosts: the process ids, and how often batch was started.
func processes(c *e2etest.Test) string {
	c.Helper()
	var text strings.Builder
	for _, host := range []string{standby, owner} {
		out := c.Host(host).Run("pgrep -af '^sleep 86399|^[^ ]*quorate-visits.*" + beside.Shop.Address + "' || true; touch " + startLog + "; wc -l " + startLog)
		if want := map[string]int{standby: 1, owner: 3}[host]; strings.Count(out, "\n")+1 != want {
			c.Fatalf("shop and batch must run on %s alone; %s has:\n%s", owner, host, out)
		}
		fmt.Fprintf(&text, "%s:\n%s\n", host, out)
	}
	return text.String()
}

// wantUnchanged checks for a while that no process of the groups starts or ends.
func wantUnchanged(c *e2etest.Test, want string, length time.Duration) {
	c.Helper()
	for end := time.Now().Add(length); time.Now().Before(end); time.Sleep(500 * time.Millisecond) {
		if got := processes(c); got != want {
			c.Fatalf("the processes have changed from\n%sto\n%s", want, got)
		}
	}
}
