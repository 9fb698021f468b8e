package containers

import (
	"context"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// answeredBy waits until 60 consecutive connections are all answered, by exactly the containers on these hosts, and
// each container has seen the client's own address.
func answeredBy(c *e2etest.Test, url, client string, hosts ...string) {
	c.Helper()
	want := strings.Join(hosts, " for "+client+"\n") + " for " + client
	c.Await(url+" is answered on "+strings.Join(hosts, ", "), func(context.Context) (bool, string, error) {
		got, err := c.Host(lab.Client).Try(`curl -fsS --fail-early --max-time 2 "$1?[1-60]" 2>&1 | sed 's/\[\(::ffff:\)\?//; s/]$//' | sort -u`, url)
		return got == want, got, err
	})
}

func TestBridgedMembers(t *testing.T) {
	const shared, client = "http://10.77.2.134/", "10.77.2.250"
	c := bed.Begin(t)
	importBusybox(c, c.Hosts...)
	c.RunOnAll(`cd /proc/sys/net; echo 1 >ipv4/conf/br0/forwarding; echo 1 >ipv6/conf/all/forwarding
! test -d bridge || for f in bridge/bridge-nf-call-ip*tables; do echo 0 >$f; done`)
	// Kubernetes has hosts filter what their bridges forward, which sends the packets another way.
	c.Host("node-b").Run(`cd /proc/sys/net; ! test -d bridge || for f in bridge/bridge-nf-call-ip*tables; do echo 1 >$f; done`)
	sample := c.ReadFile(e2etest.Sample("balancer-bridged.yaml"))
	c.Create(sample)
	c.Create(strings.NewReplacer("farm", "farm6", "10.77.2.", "fd77:2::", "/24", "/64").Replace(sample))

	answeredBy(c, shared, client, "node-a", "node-b", "node-c")
	answeredBy(c, "http://[fd77:2::134]/", "fd77:2::250", "node-a", "node-b", "node-c")
	answeredBy(c, "http://10.77.2.141/", client, "node-a")
	answeredBy(c, "http://10.77.2.142/", client, "node-b")
	c.Host("node-a").Run(`curl -fsS --max-time 5 "$1"`, shared)

	quorate(c, "nlb", "suspend", "farm-share", "node-a/farm-web", "-n", "demo", "--yes")
	answeredBy(c, shared, client, "node-b", "node-c")
	answeredBy(c, "http://10.77.2.141/", client, "node-a")
	quorate(c, "nlb", "resume", "farm-share", "node-a/farm-web", "-n", "demo", "--yes")

	c.PowerCut("node-c")
	answeredBy(c, shared, client, "node-a", "node-b")
	c.PowerOn("node-c")
}
