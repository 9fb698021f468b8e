package withoutapi

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/observe"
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
func setSpec(t *testing.T, o client.Object, name, spec, undo string) {
	t.Helper()
	o.SetName(name)
	merge := func(spec string) {
		ctx, cancel := context.WithTimeout(context.Background(), beside.Recovery)
		defer cancel()
		must(t, bed.Cluster.Patch(ctx, o, client.RawPatch(types.MergePatchType, []byte(`{"spec":`+spec+`}`))))
	}
	merge(spec)
	t.Cleanup(func() { merge(undo) })
}

// requireFencing gives node-b and node-c a fence device, and waits until the other nodes can use it.
func requireFencing(t *testing.T) {
	t.Helper()
	secret := beside.Objects(t, plugSecret)[0]
	must(t, bed.Cluster.Create(t.Context(), secret))
	t.Cleanup(func() { must(t, bed.Cluster.Delete(context.Background(), secret)) })
	const level, none = `{"fencing":[{"level":1,"driver":"fence_lab",%s}]}`, `{"fencing":null}`
	setSpec(t, &v1alpha1.Node{}, "node-b", fmt.Sprintf(level, `"parameters":[{"name":"plug","value":"node-b"}]`), none)
	setSpec(t, &v1alpha1.Node{}, "node-c", fmt.Sprintf(level, `"secretRef":{"namespace":"demo","name":"lab-tsig"}`), none)
	setSpec(t, &v1alpha1.Cluster{}, "demo", `{"requireFencing":true}`, `{"requireFencing":false}`)
	for _, pair := range [][2]string{{"node-a", "node-c"}, {"node-b", "node-c"}, {"node-a", "node-b"}} {
		must(t, observe.Wait(t.Context(), beside.Recovery, pair[0]+" can fence "+pair[1], func(ctx context.Context) (bool, string, error) {
			n, err := bed.Cluster.Node(ctx, pair[0])
			if err != nil || n.Status.Agent == nil {
				return false, "", err
			}
			can := slices.ContainsFunc(n.Status.Agent.CanFence, func(target v1alpha1.AgentFenceTarget) bool { return target.Node == pair[1] })
			return can, fmt.Sprintf("%+v", n.Status.Agent.Problems), nil
		}))
	}
}

func wholeView(s *nodeagent.LocalStatus) bool { return s.Acting && len(s.Members) == len(bed.Hosts) }

// The fencers reboot during the outage, so they have only the credentials on their disks.
func TestPowerFencing(t *testing.T) {
	fenceDuring(t, func(ctx context.Context) {
		stopAPI(t, ctx)
		for _, host := range []string{"node-a", "node-b"} {
			_, err := bed.Kill(ctx, host)
			must(t, err)
			must(t, bed.Start(ctx, host))
			for _, host := range bed.Hosts {
				awaitAgent(t, ctx, host, "the view has all nodes", wholeView)
			}
		}
	}, func(ctx context.Context) { must(t, bed.StartAPI(ctx)) })
}

func TestPowerFencingWithoutManagers(t *testing.T) {
	managers := func(do func(ctx context.Context, host, process string) error) func(context.Context) {
		return func(ctx context.Context) {
			for _, host := range []string{"node-a", "node-b"} {
				must(t, do(ctx, host, "manager"))
			}
		}
	}
	fenceDuring(t, managers(bed.StopProcess), managers(bed.StartProcess))
}

// fenceDuring freezes the owner of a group during an outage of the control plane. The lab's hosts have no watchdog, so only the
// power can prove that the owner has stopped.
func fenceDuring(t *testing.T, beginOutage, endOutage func(context.Context)) {
	t.Helper()
	requireFencing(t)
	ctx := begin(t, lonely)
	must(t, bed.Cluster.WaitOnline(ctx, beside.Recovery, "lonely", "node-c"))
	victim, err := bed.Cluster.Node(ctx, "node-c")
	must(t, err)
	group, err := bed.Cluster.Group(ctx, "lonely")
	must(t, err)
	earlier := fenceAttempts(t, ctx, "node-c")
	awaitStored(t, ctx, "secrets.json", "lab-tsig", "node-a", "node-b")
	awaitStored(t, ctx, "journal.gz", string(group.UID), bed.Hosts...)
	awaitStored(t, ctx, "journal.gz", "lonely-app", bed.Hosts...)
	beginOutage(ctx)

	t.Log("the owner freezes")
	processes(t, ctx, "node-c", lonelyProcess)
	must(t, bed.Freeze(ctx, "node-c"))
	awaitAgent(t, ctx, "node-b", "lonely is online", func(s *nodeagent.LocalStatus) bool { return onlineAt(s, "lonely") > 0 })
	before := processes(t, ctx, "node-b", lonelyProcess)
	awaitAgent(t, ctx, "node-c", "it has booted and rejoined", wholeView)

	t.Log("the control plane returns")
	returned := time.Now()
	endOutage(ctx)
	awaitReplay(t, ctx)
	must(t, bed.Cluster.WaitOnline(ctx, beside.Recovery, "lonely", "node-b"))
	if now := processes(t, ctx, "node-b", lonelyProcess); now != before {
		t.Errorf("the group was restarted: process %s, then %s", before, now)
	}
	must(t, bed.Cluster.WaitGroup(ctx, beside.Recovery, "lonely", "shows the proof PowerFenced", func(g *v1alpha1.ResourceGroup) bool {
		f := g.Status.LastFailover
		return f != nil && slices.ContainsFunc(f.Proofs, func(p v1alpha1.Proof) bool { return p.Type == v1alpha1.ProofPowerFenced })
	}))
	n, err := bed.Cluster.Node(ctx, "node-c")
	must(t, err)
	if f := n.Status.Fencing; f == nil || f.Proof != v1alpha1.ProofPowerFenced || f.Generation != victim.Status.Generation || !f.Time.Time.Before(returned) {
		t.Errorf("status.fencing is %+v, want generation %d fenced during the outage", f, victim.Status.Generation)
	}
	must(t, observe.Wait(ctx, beside.Recovery, "one Event reports the fencing", func(ctx context.Context) (bool, string, error) {
		events, err := bed.Cluster.Events(ctx, "Node", "node-c")
		events = slices.DeleteFunc(events, func(e string) bool {
			return !strings.HasPrefix(e, "PowerFenced: ") || !strings.Contains(e, fmt.Sprintf("in generation %d:", victim.Status.Generation))
		})
		return len(events) == 1, fmt.Sprint(events), err
	}))
	if attempts := fenceAttempts(t, ctx, "node-c") - earlier; attempts != 1 {
		t.Errorf("node-c was fenced %d times", attempts)
	}
}

// fenceAttempts counts the attempts of all agents to fence a node.
func fenceAttempts(t *testing.T, ctx context.Context, target string) (attempts int) {
	t.Helper()
	for _, host := range bed.Hosts {
		n, err := bed.Cluster.Node(ctx, host)
		must(t, err)
		for _, f := range n.Status.Agent.Fencings {
			if f.Node == target {
				attempts += len(f.Attempts)
			}
		}
	}
	return attempts
}
