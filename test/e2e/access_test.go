package e2e

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// setAccess changes Cluster.spec.access as an operator does.
func setAccess(c *e2etest.Test, access *v1alpha1.ClusterAccess) {
	c.Helper()
	demo := c.DemoCluster()
	c.Edit(demo, func() { demo.Spec.Access = access })
}

// accessIs waits until the Cluster says that its address is online on one of the nodes, with the name, and returns the node.
func accessIs(c *e2etest.Test, address, name string, nodes ...string) string {
	c.Helper()
	return c.AwaitCluster(fmt.Sprintf("the cluster is at %s, called %q, on one of %v", address, name, nodes), func(demo *v1alpha1.Cluster) bool {
		st := demo.Status.Access
		return st != nil && st.State == v1alpha1.GroupOnline && st.Address == address && st.NetworkName == name && slices.Contains(nodes, st.Node)
	}).Status.Access.Node
}

// reached says whether a host answers a client at the address. Nothing listens on the port: a refusal is an answer.
func reached(ctx context.Context, address string) bool {
	ctx, cancel := context.WithTimeout(ctx, 250*time.Millisecond)
	defer cancel()
	conn, err := bed.Dial(ctx, lab.Client, "tcp", net.JoinHostPort(address, "9"))
	if err == nil {
		_ = conn.Close() // something listens after all
	}
	return err == nil || errors.Is(err, syscall.ECONNREFUSED)
}

func answers(c *e2etest.Test, address string, want bool) {
	c.Helper()
	c.Await(fmt.Sprintf("%s answers: %t", address, want), func(ctx context.Context) (bool, string, error) {
		return reached(ctx, address) == want, "", nil
	})
}

// The cluster has an address and a name of its own: they are there for clients, follow a move and a power cut, and nobody may edit or delete their
// group. An edit of spec.access changes them in place; without it, or the group's owner's power, nothing is left of them.
func TestClusterAccess(t *testing.T) {
	c := bed.Begin(t)
	const address, other = "10.77.2.9", "10.77.2.8"
	c.Defer(func(c *e2etest.Test) {
		setAccess(c, nil)
		coreGone(c)
		nothingLeft(c, address, "/none", hosts...)
		nothingLeft(c, other, "/none", hosts...)
	})
	answers(c, address, false)
	setAccess(c, &v1alpha1.ClusterAccess{Network: "lan", Address: address + "/24", NetworkName: "demo"})
	owner := accessIs(c, address, "demo", hosts...)
	answers(c, address, true)
	nothingLeft(c, address, "/none", c.Others(owner)...)

	group := &v1alpha1.ResourceGroup{}
	c.Must(c.Cluster.Get(c.Ctx, client.ObjectKey{Namespace: v1alpha1.SystemNamespace, Name: "core-demo"}, group))
	refusals(c, group)
	target := c.Others(owner)[0]
	c.Edit(group, func() { group.Annotations = map[string]string{v1alpha1.MoveToAnnotation: target} })
	owner = accessIs(c, address, "demo", target)
	answers(c, address, true)

	c.PowerCut(owner)
	dead := time.Now()
	answers(c, address, false)
	answers(c, address, true)
	t.Logf("the cluster's address answered again %s after its owner's power was cut", time.Since(dead).Round(time.Millisecond))
	next := accessIs(c, address, "demo", c.Others(owner)...)
	c.Rejoin(owner)

	setAccess(c, &v1alpha1.ClusterAccess{Network: "lan", Address: other + "/24"})
	accessIs(c, other, "", next)
	answers(c, other, true)
	answers(c, address, false)
}

// refusals tries what nobody may do to the core group.
func refusals(c *e2etest.Test, group *v1alpha1.ResourceGroup) {
	c.Helper()
	changed := group.DeepCopy()
	changed.Spec.DesiredState = v1alpha1.DesiredOffline
	ip := &v1alpha1.Resource{}
	c.Must(c.Cluster.Get(c.Ctx, client.ObjectKey{Namespace: v1alpha1.SystemNamespace, Name: "core-demo-address"}, ip))
	elsewhere := ip.DeepCopy()
	elsewhere.Spec.IPAddress.Address = "10.77.2.7/24"
	for what, err := range map[string]error{
		"taking it offline":     c.Cluster.Patch(c.Ctx, changed, client.MergeFrom(group)),
		"changing its address":  c.Cluster.Patch(c.Ctx, elsewhere, client.MergeFrom(ip)),
		"deleting it":           c.Cluster.Delete(c.Ctx, group),
		"deleting a part of it": c.Cluster.Delete(c.Ctx, ip),
		"adding to it":          c.Cluster.Create(c.Ctx, beside.Objects(c.T, `{apiVersion: quorate.io/v1alpha1, kind: Resource, metadata: {name: more, namespace: quorate-system}, spec: {groupName: core-demo, type: IPAddress, ipAddress: {network: lan, address: 10.77.2.7/24}}}`)[0]),
	} {
		if err == nil || !strings.Contains(err.Error(), "core group") {
			c.Errorf("%s is not refused with a reason: %v", what, err)
		}
	}
}

// coreGone waits until there is nothing of a core group in the API.
func coreGone(c *e2etest.Test) {
	c.Helper()
	c.Await("nothing is left of the core group", func(ctx context.Context) (bool, string, error) {
		var groups v1alpha1.ResourceGroupList
		var resources v1alpha1.ResourceList
		var demo v1alpha1.Cluster
		err := errors.Join(c.Cluster.List(ctx, &groups, client.InNamespace(v1alpha1.SystemNamespace)),
			c.Cluster.List(ctx, &resources, client.InNamespace(v1alpha1.SystemNamespace)), c.Cluster.Get(ctx, client.ObjectKey{Name: "demo"}, &demo))
		left := len(groups.Items) + len(resources.Items) + len(demo.Finalizers)
		return err == nil && left == 0 && demo.Status.Access == nil, fmt.Sprintf("%d left, %+v", left, demo.Status.Access), err
	})
}
