package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// outsiders are in a namespace that the Cluster does not allow.
const outsiders = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: outside, namespace: default}
spec: {clusterName: demo}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: outside-ip, namespace: default}
spec: {groupName: outside, type: IPAddress, ipAddress: {network: lan, address: 10.77.2.150/24}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: outside-disk, namespace: default}
spec: {groupName: outside, type: LoopbackDisk, loopbackDisk: {file: /tmp/outside.img, mountPath: /srv/quorate/outside}}
`

const mistypedAddress = `
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: extra-ip2, namespace: demo}
spec: {groupName: extra, type: IPAddress, ipAddress: {network: lna, address: 10.77.2.111/24}}
`

func specPatch(spec string) client.Patch {
	return client.RawPatch(types.MergePatchType, []byte(`{"spec": `+spec+`}`))
}

func resourceNamed(namespace, name string) *v1alpha1.Resource {
	return &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
}

// storeUndecodable gives groups a quantity that only an older CRD admits, and then restores the CRD.
func storeUndecodable(c *e2etest.Test, groups ...metav1.ObjectMeta) {
	c.Helper()
	bad := specPatch(`{"requests": {"cpu": "1e0.5"}}`)
	await := func(admitted bool) {
		c.Await(fmt.Sprint("1e0.5 admitted: ", admitted), func(ctx context.Context) (bool, string, error) {
			err := c.Cluster.Patch(ctx, &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "shop"}}, bad, client.DryRunAll)
			return (err == nil) == admitted, fmt.Sprint(err), nil
		})
	}
	admin := c.Admin()
	move := func(from, to string) {
		const at = "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/requests/additionalProperties/"
		crd := &unstructured.Unstructured{}
		crd.SetAPIVersion("apiextensions.k8s.io/v1")
		crd.SetKind("CustomResourceDefinition")
		crd.SetName("resourcegroups.quorate.io")
		c.Must(admin.Patch(c.Ctx, crd, client.RawPatch(types.JSONPatchType, fmt.Appendf(nil, `[{"op": "move", "from": %q, "path": %q}]`, at+from, at+to))))
	}
	move("pattern", "description")
	defer await(false)
	defer move("description", "pattern")
	await(true)
	for _, name := range groups {
		c.Must(c.Cluster.Patch(c.Ctx, &v1alpha1.ResourceGroup{ObjectMeta: name}, bad))
	}
}

func awaitFallback(c *e2etest.Test, resource, reason string) {
	c.Helper()
	c.AwaitResource(resource, reason, func(r *v1alpha1.Resource) bool {
		condition := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionLastAcceptedSpec)
		return condition != nil && condition.Reason == reason
	})
}

func extraProcess(c *e2etest.Test) string {
	c.Helper()
	pid := c.Host(extraSite.Home).Exec("pgrep", "-f", "quorate-visits.*/srv/quorate/extra")
	return pid
}

// createAndSpoil starts the third group, and then makes every object of it invalid in another way. It returns the application's process id.
func createAndSpoil(c *e2etest.Test) string {
	c.Helper()
	c.Create(outsiders)
	create(c)
	pid := extraProcess(c)
	storeUndecodable(c, metav1.ObjectMeta{Namespace: "default", Name: "outside"}, metav1.ObjectMeta{Namespace: "demo", Name: "extra"})
	c.Must(c.Cluster.Patch(c.Ctx, resourceNamed("default", "outside-ip"), specPatch(`{"ipAddress": {"address": "10.77.2.103/24"}}`)))
	c.Create(mistypedAddress)
	awaitFallback(c, "extra-ip2", v1alpha1.ReasonNeverAccepted)
	for _, edit := range []struct{ name, spec string }{
		{"extra-app", `{"dependsOn": [{"name": "extra-dsk"}, {"name": "extra-ip"}]}`},
		{"extra-disk", `{"groupName": "extar"}`},
		{"extra-ip", `{"ipAddress": {"address": "10.77.2.101/24"}}`},
	} {
		c.Must(c.Cluster.Patch(c.Ctx, resourceNamed("demo", edit.name), specPatch(edit.spec)))
		awaitFallback(c, edit.name, v1alpha1.ReasonChangeRefused)
	}
	c.AwaitGroup("extra", "on its last accepted spec", func(g *v1alpha1.ResourceGroup) bool {
		condition := meta.FindStatusCondition(g.Status.Conditions, v1alpha1.ConditionReady)
		return condition != nil && strings.Contains(condition.Message, "spec.requests.cpu") && strings.Contains(condition.Message, "last accepted spec")
	})
	return pid
}

// A group keeps running and fails over although its objects, and those of another namespace, are invalid or undecodable.
func TestFailoverOnLastAcceptedSpec(t *testing.T) {
	c := bed.Begin(t)
	pid := createAndSpoil(c)
	if now := extraProcess(c); now != pid {
		t.Errorf("the application was restarted: process %s, then %s", pid, now)
	}
	c.PowerCut("node-c")
	c.AwaitOnline("extra", "node-a")
	c.Ask(extraSite)
	c.PowerOn("node-c")
	c.AwaitUp(hosts...)
	for _, host := range hosts {
		n := c.Node(host)
		if report := fmt.Sprint(n.Status.Agent.Disks, n.Status.Agent.Problems); strings.Contains(report, "outside.img") {
			t.Errorf("%s has examined a disk that is not allowed: %s", host, report)
		}
	}
}

// The last accepted spec outlives managers and agents, and hosts use it without the API server.
func TestLastAcceptedSpecWithAutonomy(t *testing.T) {
	e2etest.Long(t)
	c := bed.BeginUnaudited(t, "the audit needs the API server")
	createAndSpoil(c)
	for _, host := range hosts { // each reboot restarts an agent, and the first two a manager
		c.PowerCut(host)
		c.AwaitNodes(v1alpha1.NodeDown, host)
		c.PowerOn(host)
		c.AwaitUp(hosts...)
		c.AwaitOnline(shop.Group, shop.Home)
		c.AwaitOnline(news.Group, news.Home)
	}
	c.AwaitOnline("extra", "")
	c.Move("extra", "node-c")
	c.Must(c.StopAPI(c.Ctx))
	c.Defer((*e2etest.Test).RepairLab) // before the objects are deleted
	c.AwaitJournal(true, hosts...)
	c.PowerCut("node-c")
	c.Await("the group serves again", func(ctx context.Context) (bool, string, error) {
		out, err := c.Exec(ctx, lab.Client, "curl", "-fsS", "--max-time", "1", extraSite.URL)
		return err == nil, out, nil
	})
}
