package withoutapi

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/crowd"
	"github.com/quorate/quorate/test/observe"
)

// front answers with its host's name on an address that all hosts share.
const front = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: front, namespace: demo}
spec: {clusterName: demo, mode: LoadBalanced}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: front-app, namespace: demo}
spec:
  groupName: front
  type: GenericApplication
  genericApplication:
    command: [/opt/quorate/bin/quorate-lab, internal-crowd-server, --tcp, ":8200"]
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: front-address, namespace: demo}
spec:
  groupName: front
  type: NetworkLoadBalancer
  dependsOn: [{name: front-app}]
  networkLoadBalancer:
    network: lan
    clusterIP: 10.77.2.130/24
    drainTimeout: 1s
    portRules: [{name: web, startPort: 8200}]
`

const frontProcess = "^/opt/quorate/bin/quorate-lab internal-crowd-server"

// awaitServed waits until 60 clients in a row get an answer, from exactly these hosts.
func awaitServed(t *testing.T, ctx context.Context, clients *crowd.Crowd, hosts ...string) {
	t.Helper()
	service := crowd.Service{Address: netip.MustParseAddrPort("10.77.2.130:8200")}
	must(t, observe.Wait(ctx, beside.Recovery, fmt.Sprintf("%v serve all clients", hosts), func(context.Context) (bool, string, error) {
		served := map[string]int{}
		for n := range 60 {
			visit := clients.Ask(n, service, time.Second)
			if visit.Err != nil {
				return false, fmt.Sprintf("client %d: %v", n, visit.Err), nil //nolint:nilerr // the members are still starting
			}
			served[visit.Host]++
		}
		return slices.Equal(slices.Sorted(maps.Keys(served)), hosts), fmt.Sprint(served), nil
	}))
}

// steer runs a command of quorate-agent on node-b, which returns when the request is carried out.
func steer(t *testing.T, ctx context.Context, args ...string) {
	t.Helper()
	if out, err := bed.Exec(ctx, "node-b", append([]string{"/opt/quorate/bin/quorate-agent"}, args...)...); err != nil {
		t.Fatalf("%v: %v: %s", args, err, out)
	}
}

func TestLoadBalancedGroup(t *testing.T) {
	ctx := begin(t, front)
	pid, err := bed.PID(lab.Client)
	must(t, err)
	clients, err := crowd.Open(pid)
	must(t, err)
	defer clients.Close()
	awaitServed(t, ctx, clients, bed.Hosts...)
	awaitStored(t, ctx, "journal.gz", `"membersOnline":"3/3"`, bed.Hosts...)
	stopAPI(t, ctx)

	t.Log("a host dies and returns")
	survivor := processes(t, ctx, "node-a", frontProcess)
	_, err = bed.Kill(ctx, "node-c")
	must(t, err)
	awaitServed(t, ctx, clients, "node-a", "node-b")
	must(t, bed.Start(ctx, "node-c"))
	awaitServed(t, ctx, clients, bed.Hosts...)
	if now := processes(t, ctx, "node-a", frontProcess); now != survivor {
		t.Errorf("the member on node-a was restarted: process %s, then %s", survivor, now)
	}

	t.Log("an operator drains and resumes a host")
	steer(t, ctx, "drain", "node-c")
	awaitServed(t, ctx, clients, "node-a", "node-b")
	steer(t, ctx, "resume", "node-c")
	awaitServed(t, ctx, clients, bed.Hosts...)

	t.Log("cold start")
	for _, host := range bed.Hosts {
		_, err = bed.Kill(ctx, host)
		must(t, err)
	}
	for _, host := range bed.Hosts {
		must(t, bed.Start(ctx, host))
	}
	awaitServed(t, ctx, clients, bed.Hosts...)
	before, epochs := map[string]string{}, map[string]int64{}
	for _, host := range bed.Hosts {
		awaitAgent(t, ctx, host, "front is online", func(s *nodeagent.LocalStatus) bool {
			epochs[host] = int64(onlineAt(s, "front"))
			return epochs[host] > 0
		})
		before[host] = processes(t, ctx, host, frontProcess)
	}

	t.Log("the API server returns")
	must(t, bed.StartAPI(ctx))
	awaitReplay(t, ctx)
	must(t, bed.Cluster.WaitGroup(ctx, beside.Recovery, "front", fmt.Sprintf("has the members %v", epochs), func(g *v1alpha1.ResourceGroup) bool {
		shown := map[string]int64{}
		for _, m := range g.Status.Members {
			shown[m.Node] = m.Epoch
		}
		return g.Status.MembersOnline == "3/3" && maps.Equal(shown, epochs)
	}))
	awaitServed(t, ctx, clients, bed.Hosts...)
	for _, host := range bed.Hosts {
		if now := processes(t, ctx, host, frontProcess); now != before[host] {
			t.Errorf("the member on %s was restarted: process %s, then %s", host, before[host], now)
		}
	}
	events, err := bed.Cluster.Events(ctx, "ResourceGroup", "front")
	must(t, err)
	if !slices.ContainsFunc(events, func(e string) bool { return strings.HasPrefix(e, "NodeDown: node-c is not in view") }) {
		t.Errorf("no Event reports the loss of node-c: %q", events)
	}
}
