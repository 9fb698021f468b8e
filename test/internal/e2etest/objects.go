package e2etest

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/observe"
)

// Apply creates the objects of manifests, and returns them.
func (c *Test) Apply(manifests string) []*unstructured.Unstructured {
	c.Helper()
	objects := beside.Objects(c.T, manifests)
	for _, object := range objects {
		c.Must(c.Cluster.Create(c.Ctx, object))
	}
	return objects
}

// Delete deletes the objects of manifests, and waits until they are gone.
func (c *Test) Delete(manifests string) {
	c.Helper()
	beside.Delete(c.T, c.Ctx, c.Cluster, manifests)
}

// Create is Apply for objects that are deleted when the test ends. The checks run after that deletion.
func (c *Test) Create(manifests string, checks ...func(*Test)) {
	c.Helper()
	c.Apply(manifests)
	c.Defer(func(c *Test) {
		c.Delete(manifests)
		for _, check := range checks {
			check(c)
		}
	})
}

// Admin returns a client for the administrator of Kubernetes. Cluster has only the rights of Quorate's operator.
func (c *Test) Admin() *observe.Cluster {
	c.Helper()
	config, err := c.SetupConfig()
	c.Must(err)
	admin, err := observe.NewForConfig(config, c.Cluster.Namespace)
	c.Must(err)
	return admin
}

// Edit sends the changes that change makes to the object as a merge patch.
func (c *Test) Edit(object client.Object, change func()) {
	c.Helper()
	before := client.MergeFrom(object.DeepCopyObject().(client.Object))
	change()
	c.Must(c.Cluster.Patch(c.Ctx, object, before))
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

func (c *Test) readCluster(ctx context.Context) (*v1alpha1.Cluster, error) {
	cluster := &v1alpha1.Cluster{}
	return cluster, c.Cluster.Get(ctx, client.ObjectKey{Name: "demo"}, cluster)
}

// DemoCluster reads the Cluster.
func (c *Test) DemoCluster() *v1alpha1.Cluster {
	c.Helper()
	cluster, err := c.readCluster(c.Ctx)
	c.Must(err)
	return cluster
}

// Forgive ends the quarantine of all nodes, and forgets their exits.
func (c *Test) Forgive() {
	c.Helper()
	c.Must(c.Cluster.Forgive(c.Ctx, c.patience, c.Hosts...))
}

// SetDesiredState sets a group Online or Offline, and waits until it is.
func (c *Test) SetDesiredState(group string, state v1alpha1.DesiredState) {
	c.Helper()
	c.Patch(c.Group(group), fmt.Sprintf(`{"spec": {"desiredState": %q}}`, state))
	c.AwaitGroup(group, string(state), func(g *v1alpha1.ResourceGroup) bool { return string(g.Status.State) == string(state) })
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

// AwaitUp waits until all the nodes are Up.
func (c *Test) AwaitUp(nodes ...string) {
	c.Helper()
	c.AwaitNodes(v1alpha1.NodeUp, nodes...)
}

// awaitValue polls until ok accepts what read returns. A timeout is reported with the last value.
func awaitValue[T any](c *Test, what string, ok func(*T) bool, read func(context.Context) (*T, error)) (value *T) {
	c.Helper()
	c.Await(what, func(ctx context.Context) (_ bool, _ string, err error) {
		if value, err = read(ctx); err != nil {
			return false, "", err
		}
		if object, is := any(value).(client.Object); is {
			object.SetManagedFields(nil) // they would fill the report
		}
		state, err := json.Marshal(value)
		return ok(value), string(state), err
	})
	return value
}

// AwaitCluster waits until ok accepts the Cluster, and returns it.
func (c *Test) AwaitCluster(what string, ok func(*v1alpha1.Cluster) bool) *v1alpha1.Cluster {
	c.Helper()
	return awaitValue(c, what, ok, c.readCluster)
}

// AwaitNode waits until a node has a report from its agent and ok accepts it, and returns the node.
func (c *Test) AwaitNode(name, what string, ok func(*v1alpha1.Node) bool) *v1alpha1.Node {
	c.Helper()
	reported := func(n *v1alpha1.Node) bool { return n.Status.Agent != nil && ok(n) }
	return awaitValue(c, name+": "+what, reported, func(ctx context.Context) (*v1alpha1.Node, error) { return c.Cluster.Node(ctx, name) })
}

// AwaitReach waits until each host reports a state for the clients' network.
func (c *Test) AwaitReach(want v1alpha1.NetworkReach, hosts ...string) {
	c.Helper()
	if want == v1alpha1.NetworkReached {
		c = c.Within(max(c.patience, DampingLimit))
	}
	for _, host := range hosts {
		c.AwaitNode(host, "lan is "+string(want), func(n *v1alpha1.Node) bool {
			return slices.ContainsFunc(n.Status.Agent.Interfaces, func(i v1alpha1.AgentInterface) bool { return i.Network == "lan" && i.Reach == want })
		})
	}
}

// AwaitGroup waits until ok accepts a group.
func (c *Test) AwaitGroup(name, what string, ok func(*v1alpha1.ResourceGroup) bool) {
	c.Helper()
	c.Must(c.Cluster.WaitGroup(c.Ctx, c.patience, name, what, ok))
}

// AwaitResource waits until ok accepts a resource, and returns it.
func (c *Test) AwaitResource(name, what string, ok func(*v1alpha1.Resource) bool) *v1alpha1.Resource {
	c.Helper()
	return awaitValue(c, name+": "+what, ok, func(ctx context.Context) (*v1alpha1.Resource, error) { return c.Cluster.Resource(ctx, name) })
}

// AwaitMessage waits until a resource's status message contains the text, and returns the resource.
func (c *Test) AwaitMessage(name, text string) *v1alpha1.Resource {
	c.Helper()
	return c.AwaitResource(name, "reports "+text, func(r *v1alpha1.Resource) bool { return strings.Contains(r.Status.Message, text) })
}
