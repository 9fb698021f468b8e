package agents

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

var bed = &e2etest.Suite{Options: lab.Options{Name: "agents"}, Sites: e2etest.Demo}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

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

// TestSecretParameters: the guardian stops a resource with the secret parameter of its start, and the next owner starts it.
func TestSecretParameters(t *testing.T) {
	c := bed.Begin(t)
	objects := c.Apply(vault)
	c.AwaitOnline("vault", "node-c")
	c.Host("node-c").Run("test -e " + hidden)
	if out := c.Host("node-c").Run("grep -rl " + hidden + " /run/quorate --exclude-dir=ocf || true"); out != "" {
		t.Errorf("the secret is in %s", out)
	}

	// The separate monitor restores deleted values, or the guardian could not stop the resource below.
	c.Host("node-c").Run("rm -r /run/quorate/ocf/*/secrets/*")
	c.Host("node-c").Eventually("grep -l " + hidden + " /run/quorate/ocf/*/secrets/*")

	agent := c.Host("node-c").Run("pgrep -f '[q]uorate-agent run'")
	if len(strings.Fields(agent)) != 1 {
		t.Fatalf("node-c has the agents %q", agent)
	}
	c.Host("node-c").Run("kill -STOP " + agent)
	c.AwaitOnline("vault", "node-b")
	c.Host("node-b").Run("test -e " + hidden)
	c.Host("node-c").Eventually("test ! -e " + hidden + " && ! grep -rl " + hidden + " /run/quorate")
	c.AwaitUp("node-c")

	c.Must(c.Cluster.Delete(c.Ctx, objects[2]))
	c.Host("node-b").Eventually("test ! -e " + hidden + " && ! grep -rl " + hidden + " /run/quorate")
	c.Must(c.Cluster.Delete(c.Ctx, objects[1]))
	c.Must(c.Cluster.Delete(c.Ctx, objects[0]))
	for _, host := range c.Hosts {
		if strings.Contains(c.ReadFile(c.LogFile(host, "agent")), hidden) {
			t.Errorf("the secret is in the log of %s", host)
		}
	}
}

// TestSeveralDevices: a level of which only one device goes off proves nothing. The next level cuts both, and switches both on again.
func TestSeveralDevices(t *testing.T) {
	c := bed.Begin(t)
	before := c.Node("node-b")
	for _, patch := range []string{dualSupply, `{"spec":{"fencingPolicy":"Always"}}`} {
		c.Patch(before, patch)
	}
	for _, host := range []string{"node-a", "node-c"} {
		c.Host(host).Run("printf on | tee /run/outlet-1 /run/outlet-2")
		c.AwaitNode(host, "can use both levels", func(n *v1alpha1.Node) bool {
			return slices.ContainsFunc(n.Status.Agent.CanFence, func(target v1alpha1.AgentFenceTarget) bool { return len(target.Levels) == 2 })
		})
	}
	c.Must(c.Freeze(c.Ctx, "node-b"))
	var proof *v1alpha1.NodeFencing
	c.AwaitNode("node-b", "is fenced and has booted again", func(n *v1alpha1.Node) bool {
		proof = n.Status.Fencing
		return proof != nil && n.Status.Agent.BootID != before.Status.Agent.BootID
	})
	if proof.Proof != v1alpha1.ProofPowerFenced || proof.Level != 2 {
		t.Errorf("status.fencing is %+v", proof)
	}
	if got := c.Host(proof.By).Run("echo $(cat /run/outlet-1) $(cat /run/outlet-2)"); got != "off on" {
		t.Errorf("the outlets of the failed and the successful level are %q", got)
	}
}
