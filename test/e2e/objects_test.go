package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// everything is all objects of ours, by kind and name.
func everything(c *e2etest.Test) map[string]client.Object {
	c.Helper()
	all := map[string]client.Object{}
	for _, list := range []client.ObjectList{
		&v1alpha1.ClusterList{}, &v1alpha1.NodeList{}, &v1alpha1.QuorumConfigList{}, &v1alpha1.ResourceGroupList{}, &v1alpha1.ResourceList{},
	} {
		c.Must(c.Cluster.List(c.Ctx, list))
		c.Must(meta.EachListItem(list, func(item runtime.Object) error {
			object, ok := item.(client.Object)
			if !ok {
				return fmt.Errorf("%T is no object", item)
			}
			object.SetManagedFields(nil)
			all[fmt.Sprintf("%T %s", object, client.ObjectKeyFromObject(object))] = object
			return nil
		}))
	}
	return all
}

// settle waits until nothing is left to be written. What has changed is validated again up to five minutes later, unless somebody asks for it.
func settle(c *e2etest.Test) {
	c.Helper()
	atRest(c)
	demo := c.DemoCluster()
	c.Edit(demo, func() { metav1.SetMetaDataAnnotation(&demo.ObjectMeta, v1alpha1.ValidateAnnotation, "yes") })
	c.AwaitCluster("Cluster validated", func(demo *v1alpha1.Cluster) bool {
		return !metav1.HasAnnotation(demo.ObjectMeta, v1alpha1.ValidateAnnotation) && demo.Status.Validation != nil
	})
	atRest(c)
}

// atRest waits until all networks are Up and nothing has been written for a while: the states of links that earlier tests have cut are
// damped, so they are written long after the links are whole again.
func atRest(c *e2etest.Test) {
	c.Helper()
	const calm = timing.LazyStatusInterval + e2etest.Allowance
	last, since := everything(c), time.Now()
	for begin := time.Now(); time.Since(since) < calm; time.Sleep(time.Second) {
		now := everything(c)
		written := cmp.Diff(last, now)
		demo := c.DemoCluster()
		if written != "" || !meta.IsStatusConditionTrue(demo.Status.Conditions, v1alpha1.ClusterConditionNetworksUp) {
			last, since = now, time.Now()
		}
		if time.Since(begin) > e2etest.DampingLimit+2*calm {
			c.Fatalf("something is written again and again while nothing happens; the last time:\n%s", written)
		}
	}
}

// Manifests that are applied again change nothing, and an idle cluster writes nothing to any object of ours.
func TestReapplyAndIdle(t *testing.T) {
	c := bed.Begin(t)
	apply := func() string { return c.Kubectl("apply", "-R", "-f", samples) }
	apply() // the lab applied them with another field manager: the first time, kubectl adds its annotation
	settle(c)
	before := everything(c)
	if out := apply(); strings.Contains(out, "configured") || strings.Contains(out, "created") {
		t.Errorf("applied again, the manifests change something:\n%s", out)
	}
	time.Sleep(6 * time.Second)
	if written := cmp.Diff(before, everything(c)); written != "" {
		t.Errorf("something was written while nothing happened:\n%s", written)
	}
}

const extra = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: extra, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-c]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: extra-disk, namespace: demo}
spec:
  groupName: extra
  type: LoopbackDisk
  loopbackDisk: {file: /array/disk-3.img, size: 64Mi, fsType: ext4, mountPath: /srv/quorate/extra}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: extra-ip, namespace: demo}
spec:
  groupName: extra
  type: IPAddress
  ipAddress: {network: lan, address: 10.77.2.103/24}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: extra-app, namespace: demo}
spec:
  groupName: extra
  type: GenericApplication
  dependsOn: [{name: extra-disk}, {name: extra-ip}]
  genericApplication:
    command: [/opt/quorate/bin/quorate-visits, --listen, "10.77.2.103:80", --file, /srv/quorate/extra/visits]
`

var extraSite = site{Group: "extra", URL: "http://10.77.2.103/", Address: "10.77.2.103", Home: "node-c"}

// create makes a third group for a test that would leave traces on the samples' groups, such as failures that keep them from failing
// back, and removes it at the end.
func create(c *e2etest.Test) {
	c.Helper()
	c.Create(extra, func(c *e2etest.Test) { nothingLeft(c, extraSite.Address, "/srv/quorate/extra", hosts...) })
	c.AwaitOnline("extra", "node-c")
	c.Ask(extraSite)
}

// Whatever the order in which a group and its resources are deleted, nothing is left of them: no object, process, mount, address.
func TestDeletionInAnyOrder(t *testing.T) {
	c := bed.Begin(t)
	for name, order := range map[string][]int{
		"group first": {0, 1, 2, 3}, "group last": {3, 2, 1, 0}, "disk first": {1, 0, 3, 2}, "address, group, rest": {2, 0, 3, 1},
	} {
		c.Step(name, func(c *e2etest.Test) {
			create(c)
			all := beside.Objects(c.T, extra)
			for _, i := range order {
				c.Must(client.IgnoreNotFound(c.Cluster.Delete(c.Ctx, all[i])))
			}
			c.Await("the objects are gone", func(ctx context.Context) (bool, string, error) {
				for _, object := range all {
					if err := c.Cluster.Get(ctx, client.ObjectKeyFromObject(object), object); !apierrors.IsNotFound(err) {
						return false, fmt.Sprint(object.GetName(), " has the finalizers ", object.GetFinalizers()), err
					}
				}
				return true, "", nil
			})
			nothingLeft(c, extraSite.Address, "/srv/quorate/extra", hosts...)
		})
	}
}

// What one object cannot show to be wrong is refused with Accepted=False, object and field named: it is not started, and nothing else
// is disturbed.
func TestBadObjects(t *testing.T) {
	c := bed.Begin(t)
	before := epochs(c)
	bad := strings.ReplaceAll(strings.ReplaceAll(extra, "extra", "wrong"), "[{name: wrong-disk}, {name: wrong-ip}]", "[{name: no-such-thing}]")
	for _, object := range beside.Objects(t, bad) {
		c.Must(c.Cluster.Create(c.Ctx, object))
		c.Defer(func(c *e2etest.Test) { _ = c.Cluster.Delete(c.Ctx, object) })
	}
	c.AwaitResource("wrong-app", "the resource is not accepted", func(r *v1alpha1.Resource) bool {
		for _, condition := range r.Status.Conditions {
			if condition.Type == "Accepted" && condition.Status == "False" && strings.Contains(condition.Message, "no-such-thing") {
				return true
			}
		}
		return false
	})
	time.Sleep(time.Second)
	for _, host := range hosts {
		if out, err := c.Exec(c.Ctx, host, "pgrep", "-f", "quorate-visits.*/srv/quorate/wrong"); err == nil {
			t.Errorf("the application runs on %s as process %s", host, out)
		}
	}
	if after := epochs(c); after != before {
		t.Errorf("others moved: %s before, %s after", before, after)
	}
}

// A resource is deleted under a running group: what depends on it goes offline alone, and the rest of the group still fails over.
func TestFailoverWithoutDependency(t *testing.T) {
	c := bed.Begin(t)
	create(c)
	c.Must(c.Cluster.Delete(c.Ctx, beside.Objects(t, extra)[2])) // the address, on which the application depends
	c.AwaitResource("extra-app", "the application is offline", func(app *v1alpha1.Resource) bool {
		return app.Status.State == v1alpha1.ResourceOffline
	})
	c.PowerCut("node-c")
	c.AwaitResource("extra-disk", "the disk is online elsewhere", func(disk *v1alpha1.Resource) bool {
		return disk.Status.State == v1alpha1.ResourceOnline && disk.Status.Node != "node-c"
	})
	c.Rejoin("node-c")
}
