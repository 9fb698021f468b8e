package blackout

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/resourcetype/container/containertest"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

const till = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: till, namespace: demo}
spec: {clusterName: demo}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: till-ip, namespace: demo}
spec: {groupName: till, type: IPAddress, ipAddress: {network: lan, address: 10.77.2.107/24}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: till-web, namespace: demo}
spec:
  groupName: till
  type: Container
  possibleOwners: [node-c]
  isAliveInterval: 1s
  dependsOn: [{name: till-ip}]
  container:
    image: quorate.test/visits:1
    pullPolicy: Never
    command: [/bin/quorate-visits, --listen, "10.77.2.107:80", --file, /visits]
    isAlive: {exec: {command: [/bin/sh, -c, "exit 0"]}}
`

// A container behind a virtual IP is frozen, although its health check runs a command in it every second.
func TestContainerResumes(t *testing.T) {
	const host = "node-c"
	site := beside.Site{Group: "till", URL: "http://10.77.2.107/"}
	c := bed.Begin(t)
	image := containertest.Box("quorate.test/visits:1")
	image.Files["bin/quorate-visits"] = filepath.Join(os.Getenv("QUORATE_BIN"), "quorate-visits")
	beside.RunContainerd(t, c.Ctx, c.Lab, host)
	c.Defer(func(c *e2etest.Test) { beside.StopContainerd(c.Ctx, c.Lab, host) })
	beside.ImportImage(t, c.Ctx, c.Lab, host, beside.SaveImage(t, image))
	c.Create(till)
	c.AwaitOnline(site.Group, host)
	process := func() string {
		return c.Host(host).Exec("pgrep", "-f", "quorate-visits.*10.77.2.107")
	}
	c.Visited(site)
	before := process()

	cutHeartbeats(c)
	c.Host(host).Run("grep -qx 'frozen 1' /sys/fs/cgroup/quorate/container-*/cgroup.events")
	time.Sleep(2 * time.Second) // two health checks would be due
	restoreHeartbeats(c)

	c.Visited(site)
	if after := process(); after != before {
		t.Errorf("the container's process was %s, and is %s", before, after)
	}
}
