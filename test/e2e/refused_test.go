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
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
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
func storeUndecodable(t *testing.T, ctx context.Context, groups ...metav1.ObjectMeta) {
	t.Helper()
	bad := specPatch(`{"requests": {"cpu": "1e0.5"}}`)
	await := func(admitted bool) {
		must(t, observe.Wait(ctx, recovery, fmt.Sprint("1e0.5 admitted: ", admitted), func(ctx context.Context) (bool, string, error) {
			err := cluster.Patch(ctx, &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "shop"}}, bad, client.DryRunAll)
			return (err == nil) == admitted, fmt.Sprint(err), nil
		}))
	}
	admin, err := observe.New(beside.AdminKubeconfig(t, theLab), "")
	must(t, err)
	move := func(from, to string) {
		const at = "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/requests/additionalProperties/"
		crd := &unstructured.Unstructured{}
		crd.SetAPIVersion("apiextensions.k8s.io/v1")
		crd.SetKind("CustomResourceDefinition")
		crd.SetName("resourcegroups.quorate.io")
		must(t, admin.Patch(ctx, crd, client.RawPatch(types.JSONPatchType, fmt.Appendf(nil, `[{"op": "move", "from": %q, "path": %q}]`, at+from, at+to))))
	}
	move("pattern", "description")
	defer await(false)
	defer move("description", "pattern")
	await(true)
	for _, name := range groups {
		must(t, cluster.Patch(ctx, &v1alpha1.ResourceGroup{ObjectMeta: name}, bad))
	}
}

func awaitFallback(t *testing.T, ctx context.Context, resource, reason string) {
	t.Helper()
	must(t, observe.Wait(ctx, recovery, resource+" "+reason, func(ctx context.Context) (bool, string, error) {
		r, err := cluster.Resource(ctx, resource)
		if err != nil {
			return false, "", err
		}
		c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionLastAcceptedSpec)
		return c != nil && c.Reason == reason, fmt.Sprintf("%+v", r.Status.Conditions), nil
	}))
}

func extraProcess(t *testing.T, ctx context.Context) string {
	t.Helper()
	pid, err := theLab.Exec(ctx, extraSite.home, "pgrep", "-f", "quorate-visits.*/srv/quorate/extra")
	must(t, err)
	return pid
}

// createAndSpoil starts the third group, and then makes every object of it invalid in another way. It returns the application's process id.
func createAndSpoil(t *testing.T, ctx context.Context) string {
	t.Helper()
	beside.Create(t, ctx, cluster, outsiders, func(context.Context) {})
	create(t, ctx)
	pid := extraProcess(t, ctx)
	storeUndecodable(t, ctx, metav1.ObjectMeta{Namespace: "default", Name: "outside"}, metav1.ObjectMeta{Namespace: "demo", Name: "extra"})
	must(t, cluster.Patch(ctx, resourceNamed("default", "outside-ip"), specPatch(`{"ipAddress": {"address": "10.77.2.103/24"}}`)))
	beside.Create(t, ctx, cluster, mistypedAddress, func(context.Context) {})
	awaitFallback(t, ctx, "extra-ip2", v1alpha1.ReasonNeverAccepted)
	for _, edit := range []struct{ name, spec string }{
		{"extra-app", `{"dependsOn": [{"name": "extra-dsk"}, {"name": "extra-ip"}]}`},
		{"extra-disk", `{"groupName": "extar"}`},
		{"extra-ip", `{"ipAddress": {"address": "10.77.2.101/24"}}`},
	} {
		must(t, cluster.Patch(ctx, resourceNamed("demo", edit.name), specPatch(edit.spec)))
		awaitFallback(t, ctx, edit.name, v1alpha1.ReasonChangeRefused)
	}
	must(t, cluster.WaitGroup(ctx, recovery, "extra", "on its last accepted spec", func(g *v1alpha1.ResourceGroup) bool {
		c := meta.FindStatusCondition(g.Status.Conditions, v1alpha1.ConditionReady)
		return c != nil && strings.Contains(c.Message, "spec.requests.cpu") && strings.Contains(c.Message, "last accepted spec")
	}))
	return pid
}

// A group keeps running and fails over although its objects, and those of another namespace, are invalid or undecodable.
func TestFailoverOnLastAcceptedSpec(t *testing.T) {
	ctx := begin(t)
	pid := createAndSpoil(t, ctx)
	if now := extraProcess(t, ctx); now != pid {
		t.Errorf("the application was restarted: process %s, then %s", pid, now)
	}
	_, err := theLab.Kill(ctx, "node-c")
	must(t, err)
	must(t, cluster.WaitOnline(ctx, recovery, "extra", "node-a"))
	ask(t, ctx, extraSite)
	must(t, theLab.Start(ctx, "node-c"))
	must(t, cluster.WaitNodes(ctx, recovery, v1alpha1.NodeUp, hosts...))
	for _, host := range hosts {
		n, err := cluster.Node(ctx, host)
		must(t, err)
		if report := fmt.Sprint(n.Status.Agent.Disks, n.Status.Agent.Problems); strings.Contains(report, "outside.img") {
			t.Errorf("%s has examined a disk that is not allowed: %s", host, report)
		}
	}
}

// The last accepted spec outlives managers and agents, and hosts use it without the API server.
func TestLastAcceptedSpecWithAutonomy(t *testing.T) {
	atLength(t)
	ctx := beginUnwatched(t) // the audit needs the API server
	createAndSpoil(t, ctx)
	for _, host := range hosts { // each reboot restarts an agent, and the first two a manager
		_, err := theLab.Kill(ctx, host)
		must(t, err)
		must(t, cluster.WaitNodes(ctx, recovery, v1alpha1.NodeDown, host))
		must(t, theLab.Start(ctx, host))
		must(t, atHome(ctx))
	}
	must(t, cluster.WaitOnline(ctx, recovery, "extra", ""))
	must(t, cluster.Move(ctx, recovery, "extra", "node-c"))
	must(t, theLab.StopAPI(ctx))
	t.Cleanup(func() { repair(t) }) // before the objects are deleted
	must(t, observe.WaitJournal(ctx, recovery, theLab, true, hosts...))
	_, err := theLab.Kill(ctx, "node-c")
	must(t, err)
	must(t, observe.Wait(ctx, recovery, "the group serves again", func(ctx context.Context) (bool, string, error) {
		out, err := theLab.Exec(ctx, lab.Client, "curl", "-fsS", "--max-time", "1", extraSite.url)
		return err == nil, out, nil
	}))
}
