package spare

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

const (
	westUnit = "[Service]\nExecStart=/opt/quorate/bin/quorate-visits $QUORATE_START_PARAMETERS\nRestart=always\n"
	west     = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: west, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-c, node-d]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: west-disk, namespace: demo}
spec: {groupName: west, type: LoopbackDisk, loopbackDisk: {file: /array/disk-4.img, size: 64Mi, mountPath: /srv/quorate/west}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: west-ip, namespace: demo}
spec: {groupName: west, type: IPAddress, ipAddress: {network: lan, address: 10.77.2.154/24}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: west-web, namespace: demo}
spec:
  groupName: west
  type: GenericService
  dependsOn: [{name: west-disk}, {name: west-ip}]
  genericService: {unit: west.service, startParameters: "--listen 10.77.2.154:80 --file /srv/quorate/west/visits"}
`
)

// A unit of a real systemd is under the load of outside clients: the agent of its host is killed and nobody notices; its process is killed, and
// it is the cluster that starts it again; its host loses its power, and another one goes on with everything that was acknowledged.
func TestService(t *testing.T) {
	c := bed.Begin(t)
	s := site("west", "10.77.2.154", "node-c")
	for _, host := range []string{s.Home, standby} {
		c.Must(c.RunSystemd(c.Ctx, host, "west.service", westUnit))
	}
	c.Patch(c.DemoCluster(), `[{"op": "replace", "path": "/spec/allowedResourceTypes/0/types", "value": ["*"]}]`)
	c.Create(west, func(c *e2etest.Test) {
		c.NothingOn(t, c.Ctx, standby, s)
		c.Host(standby).Eventually("cd /run/systemd/system; test ! -e west.service.d")
	})
	c.AwaitOnline(s.Group, s.Home)

	before, clients := c.Visited(s), c.Watch(s)
	for range 3 {
		c.Host(s.Home).Exec("pkill", "-9", "-f", "quorate-agent run")
		time.Sleep(2 * time.Second)
	}
	beside.Quiet(t, clients)
	if after := c.Visited(s); after.Host != s.Home || after.PID != before.PID {
		t.Fatalf("the unit has noticed new agents: %+v, then %+v", before, after)
	}

	c.Host(s.Home).Exec("kill", "-9", fmt.Sprint(before.PID))
	c.AwaitResource("west-web", "the cluster has restarted it", func(r *v1alpha1.Resource) bool {
		return r.Status.State == v1alpha1.ResourceOnline && r.Status.Restarts == 1
	})
	loseHome(c, s)
}

// Another health check is taken over by a process that runs on under its clients, and is in force.
func TestCheckChangedInPlace(t *testing.T) {
	c := bed.Begin(t)
	s := sites[0]
	web := c.Resource("north-web")
	before, clients := c.Visited(s), c.Watch(s)
	c.Patch(web, `[{"op": "add", "path": "/spec/genericApplication/health/looksAlive", "value": {"exec": {"command": ["/bin/touch", "/run/checked"]}}}]`)
	c.Await("the new check has run", func(ctx context.Context) (bool, string, error) {
		out, err := c.Exec(ctx, s.Home, "rm", "/run/checked")
		return err == nil, out, nil
	})
	c.Patch(web, `[{"op": "remove", "path": "/spec/genericApplication/health/looksAlive"}]`)
	beside.Quiet(t, clients)
	if after := c.Visited(s); after.PID != before.PID {
		t.Errorf("it was started anew: %+v, then %+v", before, after)
	}
}
