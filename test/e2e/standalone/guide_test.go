package standalone

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/barehosts"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// guidedCluster is the cluster of docs/standalone.md.
type guidedCluster struct {
	barehosts.Cluster
	guide *barehosts.Guide
}

// followGuide types the guide up to the first served request, and starts the API writes and the live audit.
func followGuide(t *testing.T) (*e2etest.Test, *guidedCluster) {
	e2etest.Long(t)
	c := e2etest.Bare(t, 4)
	guide, err := barehosts.NewGuide("../../..", c.Lab, t.Output())
	c.Must(err)
	c.Must(guide.Type(c.Ctx, barehosts.Install, barehosts.Form, barehosts.AddArbiter, barehosts.AddService))
	if guide.Typed != 8 {
		c.Errorf("the guide promises eight commands, and has %d", guide.Typed)
	}
	c.Host(lab.Client).Exec("curl", "--fail", "--max-time", "5", barehosts.WebURL)

	c.Connect("node-a")
	c.Audit(barehosts.ClusterName)
	writer, err := barehosts.StartWriter(t.Context(), c.Kubeconfig())
	c.Must(err)
	cluster := barehosts.Cluster{Lab: c.Lab, API: c.Cluster, Writer: writer, Members: []string{"node-a", "node-b"}}
	return c, &guidedCluster{Cluster: cluster, guide: guide}
}

// TestGuide takes one cluster through its life. After each step, it must be redundant again and have every acknowledged write.
func TestGuide(t *testing.T) {
	c, g := followGuide(t)
	for _, step := range []struct {
		name string
		run  func(*e2etest.Test)
	}{
		{"failover", g.failOver},
		{"nginx on the survivor", g.losePeer},
		{"loss of the only API host", g.loseOnlyAPIHost},
		{"kubectl and Helm", g.useKubectlAndHelm},
		{"store on a LUN", g.storeOnDisk},
		{"cold start", g.coldStart},
		{"partition", g.partition},
		{"loss of the arbiter", g.loseArbiter},
		{"third host", g.addHost},
		{"package removal", g.removePackages},
	} {
		c.Step(step.name, func(c *e2etest.Test) {
			c.Defer((*e2etest.Test).RepairLab)
			step.run(c)
		})
		g.settle(c)
		g.wantService(c)
	}
	for _, step := range g.guide.Remaining {
		c.Errorf("line %d of the guide was not typed: %s", step.Line, step.Command)
	}
}

func TestPowerCuts(t *testing.T) {
	cuts := e2etest.Count(t, "QUORATE_POWER_CUTS", 20)
	c, g := followGuide(t)
	g.storeOnDisk(c)
	for i := range cuts {
		outages, err := g.CutPower(c.Ctx)
		c.Must(err)
		c.Logf("cut %d: nginx answered after %.1f s, the API after %.1f s", i+1, outages.Web.Seconds(), outages.API.Seconds())
	}
	active, standby := g.settle(c)
	g.wantService(c)
	wantCheckedStandby(c, active, standby)
}

// wantCheckedStandby requires that the owner has observed the start of nginx, although the API was down at that time.
func wantCheckedStandby(c *e2etest.Test, active, standby string) {
	c.Helper()
	owner := c.Host(active)
	owner.Eventually(`quorate kubectl get nodes.quorate.io "$1" -o jsonpath='{.status.agent.fingerprints.uses}' | grep -q nginx`, active)

	status := owner.Eventually(`quorate status >/tmp/status || true; cat /tmp/status; grep -q "^default/web .*  $1$" /tmp/status`, standby)
	if strings.Contains(status, "did not observe its start") {
		c.Errorf("the owner has missed the start:\n%s", status)
	}
}

// settle returns the host that runs the API and nginx, and another member.
func (g *guidedCluster) settle(c *e2etest.Test) (active, standby string) {
	c.Helper()
	active, err := g.Settle(c.Ctx)
	c.Must(err)
	next := (slices.Index(g.Members, active) + 1) % len(g.Members)
	return active, g.Members[next]
}

// wantService waits for nginx and the API, which must have every acknowledged write.
func (g *guidedCluster) wantService(c *e2etest.Test) {
	c.Helper()
	_, err := barehosts.AwaitWeb(c.Ctx, c.Lab)
	c.Must(err)
	_, err = g.Writer.Await(c.Ctx, time.Now())
	c.Must(err)
	count, err := g.Writer.Verify(c.Ctx)
	c.Must(err)
	c.Logf("the API has all %d acknowledged writes", count)
}

func (g *guidedCluster) failOver(c *e2etest.Test) {
	c.Must(g.guide.Type(c.Ctx, barehosts.FailOver))
	if !strings.Contains(g.guide.Output, "Welcome to nginx") {
		c.Errorf("the client got %q", g.guide.Output)
	}
	c.AwaitOnline("web", "node-a")
	c.Log(c.Host("node-a").Eventually(`quorate status >/tmp/status || true; cat /tmp/status; grep -q 'node-b.*Down' /tmp/status`))
	c.Rejoin("node-b")
}

// losePeer cuts the power of node-a, which has the API and the arbiter's vote. That must not restart nginx on node-b.
func (g *guidedCluster) losePeer(c *e2etest.Test) {
	c.Move("web", "node-b")
	before := c.Host("node-b").Run("pgrep -x nginx")
	c.PowerCut("node-a")
	c.AwaitJournal(true, "node-b")
	c.PowerOn("node-a")
	g.wantService(c)
	c.AwaitJournal(false, g.Members...)
	if after := c.Host("node-b").Run("pgrep -x nginx"); after != before {
		c.Errorf("nginx restarted: processes %q, then %q", before, after)
	}
}

func (g *guidedCluster) loseOnlyAPIHost(c *e2etest.Test) {
	c.PowerCut("node-a")
	_, err := barehosts.AwaitWeb(c.Ctx, c.Lab)
	c.Must(err)
	c.PowerOn("node-a")
	c.AwaitOnline("web", "node-b")
}

func (g *guidedCluster) useKubectlAndHelm(c *e2etest.Test) {
	helm := func(args ...string) {
		c.Helper()
		args = append(args, "--kubeconfig", c.Kubeconfig(), "--namespace=default", "--wait", "--timeout=1m")
		if out, err := exec.CommandContext(c.Ctx, filepath.Join(lab.ControlPlaneDir(), "helm"), args...).CombinedOutput(); err != nil {
			c.Fatalf("helm %q: %v\n%s", args, err, out)
		}
	}
	network := c.Kubectl("get", "resources.quorate.io/web-ip", "--output=jsonpath={.spec.ipAddress.network}")
	for _, address := range []string{"10.77.2.110", "10.77.2.111"} {
		helm("upgrade", "--install", "charted", "testdata/chart", "--set", "network="+network+",address="+address)
		c.Host("node-c").Eventually(`ping -c 1 -W 1 "$1"`, address)
	}
	helm("uninstall", "charted")
	c.Host("node-c").Run("! ping -c 1 -W 1 10.77.2.111")

	// Deleting a namespace needs the controller manager.
	c.Host("node-b").Run(`quorate kubectl create namespace scratch
quorate kubectl --namespace scratch create secret generic content
quorate kubectl delete namespace scratch --timeout=1m`)
	if out, code := c.TryKubectl("create", "deployment", "pods", "--image=none"); code == 0 {
		c.Errorf("the cluster accepts a Deployment, which it cannot run: %s", out)
	}
}

func (g *guidedCluster) storeOnDisk(c *e2etest.Test) {
	c.Must(g.guide.Type(c.Ctx, barehosts.StoreOnDisk))
}

func (g *guidedCluster) coldStart(c *e2etest.Test) {
	c.PowerCut("node-a", "node-b", barehosts.Arbiter)
	c.PowerOn("node-a", "node-b", barehosts.Arbiter)
	g.wantService(c)
}

// nothingRuns succeeds on a host without nginx, etcd and the virtual IPs.
const nothingRuns = `! pgrep -x 'nginx|etcd' && ! ip -o address | grep '10\.77\.2\.10[01]/'`

func (g *guidedCluster) partition(c *e2etest.Test) {
	c.Log("both hosts reach the arbiter: either may win")
	c.Must(c.Cut(c.Ctx, lab.Link{A: "node-a", B: "node-b", Network: "all"}))
	var loser string
	c.Await("one host is Up and the other Down", func(ctx context.Context) (bool, string, error) {
		var nodes v1alpha1.NodeList
		err := c.Cluster.List(ctx, &nodes)
		byState := map[v1alpha1.NodeState]string{}
		for _, node := range nodes.Items {
			byState[node.Status.State] = node.Name
		}
		loser = byState[v1alpha1.NodeDown]
		return loser != "" && byState[v1alpha1.NodeUp] != "", fmt.Sprint(byState), err
	})
	g.wantService(c)
	c.Host(loser).Eventually(nothingRuns)
	c.RepairLab()

	c.Log("only the standby reaches the arbiter: it must win")
	active, standby := g.settle(c)
	c.Must(c.Cut(c.Ctx, lab.Link{A: active, B: "all", Network: "all"}))
	c.AwaitOnline("web", standby)
	c.Host(active).Run(nothingRuns)
	g.wantService(c)
}

func (g *guidedCluster) loseArbiter(c *e2etest.Test) {
	const processes = "pgrep -x 'nginx|etcd'"
	active, _ := g.settle(c)
	before := c.Host(active).Run(processes)
	c.PowerCut(barehosts.Arbiter)
	awaitWitnessHeld(c, false)
	if out, code := c.TryQuorate("status"); code != 1 || !strings.Contains(out, "witness") {
		c.Errorf("status exits with %d, want a warning about the witness:\n%s", code, out)
	}
	g.wantService(c)
	c.PowerOn(barehosts.Arbiter)
	awaitWitnessHeld(c, true)
	if after := c.Host(active).Run(processes); after != before {
		c.Errorf("nginx or etcd restarted: processes %q, then %q", before, after)
	}
	_, err := g.CutPower(c.Ctx) // the survivor needs the arbiter's vote
	c.Must(err)
}

func awaitWitnessHeld(c *e2etest.Test, want bool) {
	c.Helper()
	c.Await(fmt.Sprint("witness held: ", want), func(ctx context.Context) (bool, string, error) {
		var quorum v1alpha1.QuorumConfig
		err := c.Cluster.Get(ctx, client.ObjectKey{Name: barehosts.ClusterName}, &quorum)
		witness := quorum.Status.Witness
		held := witness != nil && witness.State == v1alpha1.WitnessHeld
		return held == want, fmt.Sprintf("%+v", witness), err
	})
}

func (g *guidedCluster) addHost(c *e2etest.Test) {
	c.Must(g.guide.Type(c.Ctx, barehosts.AddHost))
	g.Members = append(g.Members, "node-c")
	c.Host("node-c").Run("quorate move --namespace quorate-system control-plane node-c --yes")
	if active, _ := g.settle(c); active != "node-c" {
		c.Fatalf("the API runs on %s", active)
	}
	_, err := g.CutPower(c.Ctx)
	c.Must(err)
}

func (g *guidedCluster) removePackages(c *e2etest.Test) {
	active, _ := g.settle(c)
	c.Host(active).Run("apt-get remove -y quorate; " + nothingRuns)
	g.wantService(c)
	c.Install("quorate", active)
	c.Host(active).Run("systemctl is-active quorate-agent; systemctl is-active quorate-save.timer; systemctl is-active quorate-save-changes")

	c.Host(barehosts.Arbiter).Run("apt-get purge -y quorate-arbiter; ! pgrep -x quorate-arbiter")
	awaitWitnessHeld(c, false)
	c.Install("quorate-arbiter", barehosts.Arbiter)
	awaitWitnessHeld(c, true)
}
