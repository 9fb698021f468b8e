package e2etest

import (
	"context"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/observe"
)

// Create creates the objects of manifests, and deletes them when the test ends.
func (c *Test) Create(manifests string) {
	c.Helper()
	beside.Create(c.T, c.Ctx, c.Cluster, manifests, func(context.Context) {})
}

// Patch applies a JSON patch if the text is a list, and a merge patch otherwise. It updates the object.
func (c *Test) Patch(object client.Object, patch string) {
	c.Helper()
	kind := types.MergePatchType
	if strings.HasPrefix(strings.TrimSpace(patch), "[") {
		kind = types.JSONPatchType
	}
	c.Must(c.Cluster.Patch(c.Ctx, object, client.RawPatch(kind, []byte(patch))))
}

// Group reads a resource group.
func (c *Test) Group(name string) *v1alpha1.ResourceGroup {
	c.Helper()
	g, err := c.Cluster.Group(c.Ctx, name)
	c.Must(err)
	return g
}

// Resource reads a resource.
func (c *Test) Resource(name string) *v1alpha1.Resource {
	c.Helper()
	r, err := c.Cluster.Resource(c.Ctx, name)
	c.Must(err)
	return r
}

// Node reads a node.
func (c *Test) Node(name string) *v1alpha1.Node {
	c.Helper()
	n, err := c.Cluster.Node(c.Ctx, name)
	c.Must(err)
	return n
}

// Owner returns the node that a group is assigned to. There must be one.
func (c *Test) Owner(group string) string {
	c.Helper()
	g := c.Group(group)
	if g.Status.Assignment == nil || g.Status.Assignment.Node == "" {
		c.Fatalf("no node is assigned: %s", observe.Describe(g))
	}
	return g.Status.Assignment.Node
}

// Move moves a group, and waits until it is Online on the node.
func (c *Test) Move(group, node string) {
	c.Helper()
	c.Must(c.Cluster.Move(c.Ctx, c.patience, group, node))
}

// AwaitOnline waits until a group is Online on the node, or on any node if node is empty.
func (c *Test) AwaitOnline(group, node string) {
	c.Helper()
	c.Must(c.Cluster.WaitOnline(c.Ctx, c.patience, group, node))
}

// AwaitNodes waits until all the nodes are in a state.
func (c *Test) AwaitNodes(state v1alpha1.NodeState, nodes ...string) {
	c.Helper()
	c.Must(c.Cluster.WaitNodes(c.Ctx, c.patience, state, nodes...))
}

// AwaitGroup waits until ok accepts a group.
func (c *Test) AwaitGroup(name, what string, ok func(*v1alpha1.ResourceGroup) bool) {
	c.Helper()
	c.Must(c.Cluster.WaitGroup(c.Ctx, c.patience, name, what, ok))
}

// AwaitResource waits until ok accepts a resource, and returns it.
func (c *Test) AwaitResource(name, what string, ok func(*v1alpha1.Resource) bool) (r *v1alpha1.Resource) {
	c.Helper()
	c.Await(name+" "+what, func(ctx context.Context) (_ bool, _ string, err error) {
		if r, err = c.Cluster.Resource(ctx, name); err != nil {
			return false, "", err
		}
		return ok(r), fmt.Sprintf("%+v", r.Status), nil
	})
	return r
}

// AwaitMessage waits until a resource's status message contains the text, and returns the resource.
func (c *Test) AwaitMessage(name, text string) *v1alpha1.Resource {
	c.Helper()
	return c.AwaitResource(name, "reports "+text, func(r *v1alpha1.Resource) bool { return strings.Contains(r.Status.Message, text) })
}
