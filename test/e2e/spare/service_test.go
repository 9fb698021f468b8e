package spare

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/observe"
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

func patch(t *testing.T, ctx context.Context, o client.Object, operations string) {
	t.Helper()
	must(t, bed.Cluster.Patch(ctx, o, client.RawPatch(types.JSONPatchType, []byte(operations))))
}

// A unit of a real systemd is under the load of outside clients: the agent of its host is killed and nobody notices; its process is killed, and
// it is the cluster that starts it again; its host loses its power, and another one goes on with everything that was acknowledged.
func TestService(t *testing.T) {
	ctx := begin(t)
	s := site("west", "10.77.2.154", "node-c")
	for _, host := range []string{s.Home, standby} {
		must(t, bed.RunSystemd(ctx, host, "west.service", westUnit))
	}
	cluster := &v1alpha1.Cluster{}
	cluster.Name = "demo"
	patch(t, ctx, cluster, `[{"op": "replace", "path": "/spec/allowedResourceTypes/0/types", "value": ["*"]}]`)
	beside.Create(t, ctx, bed.Cluster, west, func(ctx context.Context) {
		bed.NothingOn(t, ctx, standby, s)
		if out, err := bed.Exec(ctx, standby, "ls", "/run/systemd/system"); err != nil || strings.Contains(out, "west.service.d") {
			t.Errorf("the drop-in is left: %s, %v", out, err)
		}
	})
	must(t, bed.Cluster.WaitOnline(ctx, beside.Recovery, s.Group, s.Home))

	before, clients := bed.Visited(t, ctx, s), bed.Watch(t, ctx, s)
	for range 3 {
		_, err := bed.Exec(ctx, s.Home, "pkill", "-9", "-f", "quorate-agent run")
		must(t, err)
		time.Sleep(2 * time.Second)
	}
	beside.Quiet(t, clients)
	if after := bed.Visited(t, ctx, s); after.Host != s.Home || after.PID != before.PID {
		t.Fatalf("the unit has noticed new agents: %+v, then %+v", before, after)
	}

	_, err := bed.Exec(ctx, s.Home, "kill", "-9", fmt.Sprint(before.PID))
	must(t, err)
	must(t, observe.Wait(ctx, beside.Recovery, "the cluster has restarted it", func(ctx context.Context) (bool, string, error) {
		r, err := bed.Cluster.Resource(ctx, "west-web")
		return err == nil && r.Status.State == v1alpha1.ResourceOnline && r.Status.Restarts == 1, fmt.Sprintf("%+v", r), err
	}))
	loseHome(t, ctx, s)
}

// Another health check is taken over by a process that runs on under its clients, and is in force.
func TestCheckChangedInPlace(t *testing.T) {
	ctx := begin(t)
	s := sites[0]
	web, err := bed.Cluster.Resource(ctx, "north-web")
	must(t, err)
	before, clients := bed.Visited(t, ctx, s), bed.Watch(t, ctx, s)
	patch(t, ctx, web, `[{"op": "add", "path": "/spec/genericApplication/health/looksAlive", "value": {"exec": {"command": ["/bin/touch", "/run/checked"]}}}]`)
	must(t, observe.Wait(ctx, beside.Recovery, "the new check has run", func(ctx context.Context) (bool, string, error) {
		out, err := bed.Exec(ctx, s.Home, "rm", "/run/checked")
		return err == nil, out, nil
	}))
	patch(t, ctx, web, `[{"op": "remove", "path": "/spec/genericApplication/health/looksAlive"}]`)
	beside.Quiet(t, clients)
	if after := bed.Visited(t, ctx, s); after.PID != before.PID {
		t.Errorf("it was started anew: %+v, then %+v", before, after)
	}
}
