package samples

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/resourcetype/container/containertest"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// answeredBy waits until 120 consecutive connections are all answered, by exactly these servers.
func answeredBy(c *e2etest.Test, servers ...string) {
	c.Helper()
	want := strings.Join(slices.Sorted(slices.Values(servers)), "\n")
	c.Await("the answers come from "+strings.Join(servers, ", "), func(context.Context) (bool, string, error) {
		got, err := c.Host(lab.Client).Try(`curl -fsS --fail-early --max-time 2 'http://10.77.2.133:8093/?[1-120]' 2>&1 | LC_ALL=C sort -u`)
		return strings.TrimSpace(got) == want, got, err
	})
}

// TestHostsAndContainers loses a container, a host's own server, and a whole host.
func TestHostsAndContainers(t *testing.T) {
	c := bed.Begin(t)
	image := beside.SaveImage(t, containertest.Box("docker.io/library/busybox:1.37"))
	for _, host := range c.Hosts {
		beside.RunContainerd(t, c.Ctx, c.Lab, host)
		beside.ImportImage(t, c.Ctx, c.Lab, host, image)
	}
	c.Create(c.ReadFile(samples+"balancer-mixed.yaml"), func(c *e2etest.Test) { beside.StopContainerd(c.Ctx, c.Lab, c.Hosts...) })
	for _, name := range []string{"mixed-container", "mixed-host"} {
		c.Patch(c.Resource(name), `{"spec":{"restart":{"threshold":0}}}`) // a killed server stays down
	}
	answeredBy(c, "host node-a", "host node-b", "host node-c", "container on node-a", "container on node-b", "container on node-c")

	kill := func(host, resource string) {
		c.Host(host).Run(`echo 1 >"$(ls -d /sys/fs/cgroup/quorate/*$1)/cgroup.kill"`, string(c.Resource(resource).UID))
	}
	c.PowerCut("node-c")
	answeredBy(c, "host node-a", "host node-b", "container on node-a", "container on node-b")
	kill("node-a", "mixed-container")
	answeredBy(c, "host node-a", "host node-b", "container on node-b")
	kill("node-b", "mixed-host")
	answeredBy(c, "host node-a")
	c.PowerOn("node-c")
}
