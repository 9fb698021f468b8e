package balancer

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/crowd"
)

var (
	people *crowd.Crowd
	macs   = map[string]string{}
)

var bed = &e2etest.Suite{Options: lab.Options{Name: "balancer"}}

func TestMain(m *testing.M) { os.Exit(bed.Main(m, openCrowd)) }

func openCrowd(ctx context.Context) error {
	pid, err := bed.PID(lab.Client)
	if err != nil {
		return err
	}
	for _, host := range bed.Hosts {
		mac, err := bed.Exec(ctx, host, "cat", "/sys/class/net/lan0/address")
		if err != nil {
			return err
		}
		macs[strings.TrimSpace(mac)] = host
	}
	people, err = crowd.Open(pid)
	return err
}

// The addresses of the balancers, and their ports: 8200 is shared by all, 8201 has one member at a time, 8202 nobody answers, and no rule is
// about 8203.
var (
	shared4, shared6 = netip.MustParseAddr("10.77.2.130"), netip.MustParseAddr("fd77:2::130")
	web              = uint16(8200)
)

// drainTimeout is that of front.
const drainTimeout = 3 * time.Second

// front is a group that says on which host it runs, and shares an address of each family.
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
  isAliveInterval: 500ms
  genericApplication:
    command: [/opt/quorate/bin/quorate-lab, internal-crowd-server, --tcp, ":8200", --tcp, ":8201", --tcp, ":8202", --tcp, ":8203",
      --udp, "10.77.2.130:8200", --udp, "[fd77:2::130]:8200", --health, ":8299"]
    health:
      isAlive:
        http: {host: 127.0.0.1, port: 8299, path: /}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: front-4, namespace: demo}
spec:
  groupName: front
  type: NetworkLoadBalancer
  isAliveInterval: 1s
  dependsOn: [{name: front-app}]
  networkLoadBalancer:
    network: lan
    clusterIP: 10.77.2.130/24
    mode: MODE
    drainTimeout: 3s
    portRules:
    - {name: web, startPort: 8200}
    - {name: single, startPort: 8201, mode: Single}
    - {name: closed, startPort: 8202, mode: Disabled}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: front-6, namespace: demo}
spec:
  groupName: front
  type: NetworkLoadBalancer
  isAliveInterval: 1s
  dependsOn: [{name: front-app}]
  networkLoadBalancer:
    network: lan
    clusterIP: fd77:2::130/64
    mode: MODE
    drainTimeout: 3s
    portRules:
    - {name: web, startPort: 8200}
    - {name: single, startPort: 8201, mode: Single}
    - {name: closed, startPort: 8202, mode: Disabled}
`

// share creates the group in a mode, until the test ends, and waits until all hosts have it.
func share(c *e2etest.Test, mode v1alpha1.BalancerMode) {
	c.Helper()
	c.Create(strings.ReplaceAll(front, "MODE", string(mode)))
	serving(c, c.Hosts...)
}

// sharesOf is how many of the 4096 buckets of the rule web each host answers, where the balancer is online.
func sharesOf(ctx context.Context, name string) (map[string]int32, error) {
	r, err := bed.Cluster.Resource(ctx, name)
	if err != nil {
		return nil, err
	}
	buckets := map[string]int32{}
	for _, m := range r.Status.Members {
		if m.Balancer == nil || m.State != v1alpha1.ResourceOnline {
			continue
		}
		for _, s := range m.Balancer.Shares {
			if s.Rule == "web" && s.Buckets > 0 {
				buckets[m.Node] += s.Buckets
			}
		}
	}
	return buckets, nil
}

// serving waits until these hosts answer, and no others.
func serving(c *e2etest.Test, want ...string) {
	c.Helper()
	for _, name := range []string{"front-4", "front-6"} {
		c.Await(fmt.Sprintf("%s is shared by %v", name, want), func(ctx context.Context) (bool, string, error) {
			buckets, err := sharesOf(ctx, name)
			sum := int32(0)
			for _, host := range want {
				if buckets[host] == 0 {
					return false, fmt.Sprint(buckets), err
				}
				sum += buckets[host]
			}
			return sum == 4096 && len(buckets) == len(want), fmt.Sprint(buckets), err
		})
	}
}

// alter changes the two balancers.
func alter(c *e2etest.Test, how func(*v1alpha1.NetworkLoadBalancer)) {
	c.Helper()
	for _, name := range []string{"front-4", "front-6"} {
		r := c.Resource(name)
		c.Edit(r, func() { how(r.Spec.NetworkLoadBalancer) })
	}
}
