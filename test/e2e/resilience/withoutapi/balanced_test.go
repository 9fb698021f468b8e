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
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/crowd"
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
func awaitServed(c *e2etest.Test, clients *crowd.Crowd, hosts ...string) {
	c.Helper()
	service := crowd.Service{Address: netip.MustParseAddrPort("10.77.2.130:8200")}
	c.Await(fmt.Sprintf("%v serve all clients", hosts), func(context.Context) (bool, string, error) {
		served := map[string]int{}
		for n := range 60 {
			visit := clients.Ask(n, service, time.Second)
			if visit.Err != nil {
				return false, fmt.Sprintf("client %d: %v", n, visit.Err), nil //nolint:nilerr // the members are still starting
			}
			served[visit.Host]++
		}
		return slices.Equal(slices.Sorted(maps.Keys(served)), hosts), fmt.Sprint(served), nil
	})
}

// steer runs a command of quorate-agent on node-b, which returns when the request is carried out.
func steer(c *e2etest.Test, args ...string) {
	c.Helper()
	c.Host("node-b").Exec(append([]string{"/opt/quorate/bin/quorate-agent"}, args...)...)
}

func TestLoadBalancedGroup(t *testing.T) {
	c := bed.Begin(t)
	c.Create(front)
	c.Defer((*e2etest.Test).RepairLab) // before the deletion
	pid, err := c.PID(lab.Client)
	c.Must(err)
	clients, err := crowd.Open(pid)
	c.Must(err)
	defer clients.Close()
	awaitServed(c, clients, c.Hosts...)
	awaitStored(c, "journal.gz", `"membersOnline":"3/3"`, c.Hosts...)
	stopAPI(c)

	t.Log("a host dies and returns")
	survivor := processes(c, "node-a", frontProcess)
	c.PowerCut("node-c")
	awaitServed(c, clients, "node-a", "node-b")
	c.PowerOn("node-c")
	awaitServed(c, clients, c.Hosts...)
	if now := processes(c, "node-a", frontProcess); now != survivor {
		t.Errorf("the member on node-a was restarted: process %s, then %s", survivor, now)
	}

	t.Log("an operator drains and resumes a host")
	steer(c, "drain", "node-c")
	awaitServed(c, clients, "node-a", "node-b")
	steer(c, "resume", "node-c")
	awaitServed(c, clients, c.Hosts...)

	t.Log("cold start")
	c.PowerCut(c.Hosts...)
	c.PowerOn(c.Hosts...)
	awaitServed(c, clients, c.Hosts...)
	before, epochs := map[string]string{}, map[string]int64{}
	for _, host := range c.Hosts {
		c.AwaitAgent(host, "front is online", func(s *nodeagent.LocalStatus) bool {
			epochs[host] = int64(onlineAt(s, "front"))
			return epochs[host] > 0
		})
		before[host] = processes(c, host, frontProcess)
	}

	t.Log("the API server returns")
	c.Must(c.StartAPI(c.Ctx))
	awaitReplay(c)
	c.AwaitGroup("front", fmt.Sprintf("has the members %v", epochs), func(g *v1alpha1.ResourceGroup) bool {
		shown := map[string]int64{}
		for _, m := range g.Status.Members {
			shown[m.Node] = m.Epoch
		}
		return g.Status.MembersOnline == "3/3" && maps.Equal(shown, epochs)
	})
	awaitServed(c, clients, c.Hosts...)
	for _, host := range c.Hosts {
		if now := processes(c, host, frontProcess); now != before[host] {
			t.Errorf("the member on %s was restarted: process %s, then %s", host, before[host], now)
		}
	}
	events, err := c.Cluster.Events(c.Ctx, "ResourceGroup", "front")
	c.Must(err)
	if !slices.ContainsFunc(events, func(e string) bool { return strings.HasPrefix(e, "NodeDown: node-c is down") }) {
		t.Errorf("no Event reports the loss of node-c: %q", events)
	}
}
