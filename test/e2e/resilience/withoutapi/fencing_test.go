package withoutapi

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// plugSecret stands for the credentials of node-c's fence device, which is unusable without it. The lab lets agents read
// only a Secret of this name.
const plugSecret = `
apiVersion: v1
kind: Secret
metadata: {name: lab-tsig, namespace: demo}
stringData: {plug: node-c}
`

// lonely has neither a disk nor an address that could prove that its former owner has stopped.
const lonely = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: lonely, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-c, node-b]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: lonely-app, namespace: demo}
spec:
  groupName: lonely
  type: GenericApplication
  genericApplication: {command: [/usr/bin/sleep, "86400"]}
`

const lonelyProcess = "^/usr/bin/sleep 86400"

// setSpec merges JSON into the spec of a Cluster or Node. It merges undo when the test ends.
func setSpec(c *e2etest.Test, o client.Object, name, spec, undo string) {
	c.Helper()
	o.SetName(name)
	c.Patch(o, `{"spec":`+spec+`}`)
	c.Defer(func(c *e2etest.Test) { c.Patch(o, `{"spec":`+undo+`}`) })
}

// requireFencing gives node-b and node-c a fence device, and waits until the other nodes can use it.
func requireFencing(c *e2etest.Test) {
	c.Helper()
	secret := beside.Objects(c.T, plugSecret)[0]
	c.Must(c.Cluster.Create(c.Ctx, secret))
	c.Defer(func(c *e2etest.Test) { c.Must(c.Cluster.Delete(c.Ctx, secret)) })
	const level, none = `{"fencing":[{"level":1,"driver":"fence_lab",%s}]}`, `{"fencing":null}`
	setSpec(c, &v1alpha1.Node{}, "node-b", fmt.Sprintf(level, `"parameters":[{"name":"plug","value":"node-b"}]`), none)
	setSpec(c, &v1alpha1.Node{}, "node-c", fmt.Sprintf(level, `"secretRef":{"namespace":"demo","name":"lab-tsig"}`), none)
	setSpec(c, &v1alpha1.Cluster{}, "demo", `{"requireFencing":true}`, `{"requireFencing":false}`)
	for _, pair := range [][2]string{{"node-a", "node-c"}, {"node-b", "node-c"}, {"node-a", "node-b"}} {
		c.AwaitNode(pair[0], "can fence "+pair[1], func(n *v1alpha1.Node) bool {
			can := slices.ContainsFunc(n.Status.Agent.CanFence, func(target v1alpha1.AgentFenceTarget) bool { return target.Node == pair[1] })
			return can
		})
	}
}

func wholeView(s *nodeagent.LocalStatus) bool { return s.Acting && len(s.Members) == len(bed.Hosts) }

// The fencers reboot during the outage, so they have only the credentials on their disks.
func TestPowerFencing(t *testing.T) {
	c := bed.Begin(t)
	fenceDuring(c, func(ctx context.Context) {
		stopAPI(c)
		for _, host := range []string{"node-a", "node-b"} {
			c.PowerCut(host)
			c.PowerOn(host)
			for _, host := range c.Hosts {
				c.AwaitAgent(host, "the view has all nodes", wholeView)
			}
		}
	}, func(ctx context.Context) { c.Must(c.StartAPI(ctx)) })
}

func TestPowerFencingWithoutManagers(t *testing.T) {
	c := bed.Begin(t)
	managers := func(do func(ctx context.Context, host, process string) error) func(context.Context) {
		return func(ctx context.Context) {
			for _, host := range []string{"node-a", "node-b"} {
				c.Must(do(ctx, host, "manager"))
			}
		}
	}
	fenceDuring(c, managers(c.StopProcess), managers(c.StartProcess))
}

// fenceDuring freezes the owner of a group during an outage of the control plane. The lab's hosts have no watchdog, so only the
// power can prove that the owner has stopped.
func fenceDuring(c *e2etest.Test, beginOutage, endOutage func(context.Context)) {
	c.Helper()
	requireFencing(c)
	c.Create(lonely)
	c.Defer((*e2etest.Test).RepairLab) // before the deletion
	c.AwaitOnline("lonely", "node-c")
	victim := c.Node("node-c")
	group := c.Group("lonely")
	earlier := fenceAttempts(c, "node-c")
	awaitStored(c, "secrets.json", "lab-tsig", "node-a", "node-b")
	awaitStored(c, "journal.gz", string(group.UID), c.Hosts...)
	awaitStored(c, "journal.gz", "lonely-app", c.Hosts...)
	beginOutage(c.Ctx)

	c.Log("the owner freezes")
	processes(c, "node-c", lonelyProcess)
	c.Must(c.Freeze(c.Ctx, "node-c"))
	c.AwaitAgent("node-b", "lonely is online", func(s *nodeagent.LocalStatus) bool { return onlineAt(s, "lonely") > 0 })
	before := processes(c, "node-b", lonelyProcess)
	c.AwaitAgent("node-c", "it has booted and rejoined", wholeView)

	c.Log("the control plane returns")
	returned := time.Now()
	endOutage(c.Ctx)
	awaitReplay(c)
	c.AwaitOnline("lonely", "node-b")
	if now := processes(c, "node-b", lonelyProcess); now != before {
		c.Errorf("the group was restarted: process %s, then %s", before, now)
	}
	c.AwaitGroup("lonely", "shows the proof PowerFenced", func(g *v1alpha1.ResourceGroup) bool {
		f := g.Status.LastFailover
		return f != nil && slices.ContainsFunc(f.Proofs, func(p v1alpha1.Proof) bool { return p.Type == v1alpha1.ProofPowerFenced })
	})
	n := c.Node("node-c")
	if f := n.Status.Fencing; f == nil || f.Proof != v1alpha1.ProofPowerFenced || f.Generation != victim.Status.Generation || !f.Time.Time.Before(returned) {
		c.Errorf("status.fencing is %+v, want generation %d fenced during the outage", f, victim.Status.Generation)
	}
	c.Await("one Event reports the fencing", func(ctx context.Context) (bool, string, error) {
		events, err := c.Cluster.Events(ctx, "Node", "node-c")
		events = slices.DeleteFunc(events, func(e string) bool {
			return !strings.HasPrefix(e, "PowerFenced: ") || !strings.Contains(e, fmt.Sprintf("in generation %d:", victim.Status.Generation))
		})
		return len(events) == 1, fmt.Sprint(events), err
	})
	if attempts := fenceAttempts(c, "node-c") - earlier; attempts != 1 {
		c.Errorf("node-c was fenced %d times", attempts)
	}
}

// fenceAttempts counts the attempts of all agents to fence a node.
func fenceAttempts(c *e2etest.Test, target string) (attempts int) {
	c.Helper()
	for _, host := range c.Hosts {
		n := c.Node(host)
		for _, f := range n.Status.Agent.Fencings {
			if f.Node == target {
				attempts += len(f.Attempts)
			}
		}
	}
	return attempts
}
