package agents

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

var (
	bed  *beside.Bed
	must = beside.Must
)

func TestMain(m *testing.M) {
	os.Exit(beside.Main(m, lab.Options{Name: "agents", Hosts: 3}, "../../../../config/samples/demo", func(ctx context.Context, b *beside.Bed) error {
		bed = b
		return b.Home(ctx, beside.Shop, beside.News)
	}))
}

// hidden is the state file of the OCF agent Dummy. It is secret, so the file shows which actions were given the parameter.
const hidden = "/run/only-for-the-agent-4711"

// vault uses the one Secret that the lab lets agents read.
const vault = `
apiVersion: v1
kind: Secret
metadata: {name: lab-tsig, namespace: demo}
stringData: {state: ` + hidden + `}
---
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: vault, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-c, node-b]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: vault-app, namespace: demo}
spec:
  groupName: vault
  type: OCF
  separateMonitor: true
  ocf:
    provider: heartbeat
    agent: Dummy
    secretParameters: [{name: state, secretKeyRef: {name: lab-tsig, key: state}}]
`

// dualSupply has two levels of two devices: an outlet that is a file on the fencing host, and the lab's switch, which lies in level 1.
const dualSupply = `{"spec":{"fencing":[
{"level":1,"timeout":"10s","devices":[{"driver":"fence_dummy","parameters":[{"name":"status_file","value":"/run/outlet-1"}]},
  {"driver":"fence_lab","parameters":[{"name":"plug","value":"node-b"},{"name":"broken","value":"lies"}]}]},
{"level":2,"devices":[{"driver":"fence_dummy","parameters":[{"name":"status-file","value":"/run/outlet-2"}]},
  {"driver":"fence_lab","parameters":[{"name":"plug","value":"node-b"}]}]}]}}`

func shell(t *testing.T, ctx context.Context, host, script string) string {
	t.Helper()
	out, err := bed.Exec(ctx, host, "sh", "-c", script)
	must(t, err)
	return strings.TrimSpace(out)
}

func eventually(t *testing.T, ctx context.Context, host, script string) {
	t.Helper()
	must(t, observe.Wait(ctx, beside.Recovery, host+": "+script, func(ctx context.Context) (bool, string, error) {
		out, err := bed.Exec(ctx, host, "sh", "-c", script)
		return err == nil, out, nil
	}))
}

func awaitNode(t *testing.T, ctx context.Context, name, what string, ok func(*v1alpha1.Node) bool) {
	t.Helper()
	must(t, observe.Wait(ctx, beside.Recovery, name+" "+what, func(ctx context.Context) (bool, string, error) {
		n, err := bed.Cluster.Node(ctx, name)
		if err != nil || n.Status.Agent == nil {
			return false, "", err
		}
		return ok(n), fmt.Sprintf("fencing %+v, problems %+v", n.Status.Fencing, n.Status.Agent.Problems), nil
	}))
}

// TestSecretParameters: the guardian stops a resource with the secret parameter of its start, and the next owner starts it.
func TestSecretParameters(t *testing.T) {
	ctx := bed.Begin(t)
	objects := beside.Objects(t, vault)
	for _, object := range objects {
		must(t, bed.Cluster.Create(ctx, object))
	}
	must(t, bed.Cluster.WaitOnline(ctx, beside.Recovery, "vault", "node-c"))
	shell(t, ctx, "node-c", "test -e "+hidden)
	if out := shell(t, ctx, "node-c", "grep -rl "+hidden+" /run/quorate --exclude-dir=ocf || true"); out != "" {
		t.Errorf("the secret is in %s", out)
	}

	// The separate monitor restores deleted values, or the guardian could not stop the resource below.
	shell(t, ctx, "node-c", "rm -r /run/quorate/ocf/*/secrets/*")
	eventually(t, ctx, "node-c", "grep -l "+hidden+" /run/quorate/ocf/*/secrets/*")

	agent := shell(t, ctx, "node-c", "pgrep -f '[q]uorate-agent run'")
	if len(strings.Fields(agent)) != 1 {
		t.Fatalf("node-c has the agents %q", agent)
	}
	shell(t, ctx, "node-c", "kill -STOP "+agent)
	must(t, bed.Cluster.WaitOnline(ctx, beside.Recovery, "vault", "node-b"))
	shell(t, ctx, "node-b", "test -e "+hidden)
	eventually(t, ctx, "node-c", "test ! -e "+hidden+" && ! grep -rl "+hidden+" /run/quorate")
	must(t, bed.Cluster.WaitNodes(ctx, beside.Recovery, v1alpha1.NodeUp, "node-c"))

	must(t, bed.Cluster.Delete(ctx, objects[2]))
	eventually(t, ctx, "node-b", "test ! -e "+hidden+" && ! grep -rl "+hidden+" /run/quorate")
	must(t, bed.Cluster.Delete(ctx, objects[1]))
	must(t, bed.Cluster.Delete(ctx, objects[0]))
	for _, host := range bed.Hosts {
		log, err := os.ReadFile(bed.LogFile(host, "agent"))
		must(t, err)
		if strings.Contains(string(log), hidden) {
			t.Errorf("the secret is in the log of %s", host)
		}
	}
}

// TestSeveralDevices: a level of which only one device goes off proves nothing. The next level cuts both, and switches both on again.
func TestSeveralDevices(t *testing.T) {
	ctx := bed.Begin(t)
	must(t, bed.Home(ctx, beside.Shop, beside.News))
	before, err := bed.Cluster.Node(ctx, "node-b")
	must(t, err)
	for _, patch := range []string{dualSupply, `{"spec":{"fencingPolicy":"Always"}}`} {
		must(t, bed.Cluster.Patch(ctx, before, client.RawPatch(types.MergePatchType, []byte(patch))))
	}
	for _, host := range []string{"node-a", "node-c"} {
		shell(t, ctx, host, "printf on | tee /run/outlet-1 /run/outlet-2")
		awaitNode(t, ctx, host, "can use both levels", func(n *v1alpha1.Node) bool {
			return slices.ContainsFunc(n.Status.Agent.CanFence, func(target v1alpha1.AgentFenceTarget) bool { return len(target.Levels) == 2 })
		})
	}
	must(t, bed.Freeze(ctx, "node-b"))
	var proof *v1alpha1.NodeFencing
	awaitNode(t, ctx, "node-b", "is fenced and has booted again", func(n *v1alpha1.Node) bool {
		proof = n.Status.Fencing
		return proof != nil && n.Status.Agent.BootID != before.Status.Agent.BootID
	})
	if proof.Proof != v1alpha1.ProofPowerFenced || proof.Level != 2 {
		t.Errorf("status.fencing is %+v", proof)
	}
	if got := shell(t, ctx, proof.By, "echo $(cat /run/outlet-1) $(cat /run/outlet-2)"); got != "off on" {
		t.Errorf("the outlets of the failed and the successful level are %q", got)
	}
}
