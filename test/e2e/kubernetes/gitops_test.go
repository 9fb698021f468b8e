package kubernetes

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/fluxcd/pkg/ssa"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// inGit returns the demo's Nodes and groups.
func inGit(c *e2etest.Test) (objects []*unstructured.Unstructured) {
	files, err := filepath.Glob(e2etest.Sample("demo/[0-9]*.yaml"))
	c.Must(err)
	for _, file := range files {
		for _, o := range beside.Objects(c.T, c.ReadFile(file)) {
			if o.GetKind() == "Node" || o.GetKind() == "ResourceGroup" {
				objects = append(objects, o)
			}
		}
	}
	return objects
}

// requestsSurvive checks that a sync undoes an operator's request only if Git sets that field.
func requestsSurvive(c *e2etest.Test, sync func([]*unstructured.Unstructured)) {
	c.Must(c.Home(c.Ctx, e2etest.Demo...))
	sync(inGit(c))
	rollSurvives(c, func() { sync(inGit(c)) })
	quorate(c, "drain", "node-a", "--yes")
	quorate(c, "move", "news", "node-c", "-n", "demo", "--yes")
	quorate(c, "maintenance", "on", "rg/news", "-n", "demo", "--yes")
	// An older command line has this field manager.
	c.Kubectl("patch", "qnode/node-b", "--field-manager=kubectl-quorate", "--type=merge", "-p",
		`{"spec": {"availability": "Paused"}}`)
	c.AwaitNode("node-b", "the field manager is renamed", func(n *v1alpha1.Node) bool {
		return !slices.ContainsFunc(n.ManagedFields, func(e metav1.ManagedFieldsEntry) bool { return e.Manager == "kubectl-quorate" })
	})
	want := func(state string) {
		c.Helper()
		got := fmt.Sprintln(c.Node("node-a").Spec.Availability, c.Node("node-b").Spec.Availability,
			c.Group("news").Spec.Maintenance, c.Owner("news"))
		if got != state+"\n" {
			c.Errorf("after the sync: %swant %s", got, state)
		}
	}
	sync(inGit(c))
	want("Drained Paused true node-c")

	changed := inGit(c)
	for _, o := range changed {
		if o.GetKind() == "Node" {
			c.Must(unstructured.SetNestedField(o.Object, "Available", "spec", "availability"))
		}
	}
	sync(changed)
	want("Available Available true node-c")
	quorate(c, "maintenance", "off", "rg/news", "-n", "demo", "--yes")
}

// rollSurvives syncs while a roll is interrupted on the host without groups.
func rollSurvives(c *e2etest.Test, sync func()) {
	defer undisturbed(c)()
	if out, code := c.TryQuorate("roll", "--settle=1s", "--nodes=node-c", "--", "false"); code != 2 {
		c.Fatalf("a roll whose command fails: exit code %d: %s", code, out)
	}
	sync()
	if got := c.Node("node-c").Spec.Availability; got != v1alpha1.AvailabilityDrained {
		c.Errorf("the sync has made the host %s during a roll", got)
	}
	quorate(c, "roll", "--settle=1s", "--nodes=node-c", "--continue", "--", "true")
}

func TestFlux(t *testing.T) {
	c := bed.Begin(t)
	flux := ssa.NewResourceManager(c.Admin(), nil, ssa.Owner{Field: "kustomize-controller", Group: "kustomize.toolkit.fluxcd.io"})
	options := ssa.DefaultApplyOptions()
	options.Cleanup.FieldManagers = []ssa.FieldManager{ // those of kustomize-controller
		{Name: "kubectl", OperationType: metav1.ManagedFieldsOperationApply},
		{Name: "kubectl", OperationType: metav1.ManagedFieldsOperationUpdate},
		{Name: "before-first-apply", OperationType: metav1.ManagedFieldsOperationUpdate},
	}
	requestsSurvive(c, func(objects []*unstructured.Unstructured) {
		c.Kubectl("label", "qnode/node-c", "by=hand")
		_, err := flux.ApplyAll(c.Ctx, objects, options)
		c.Must(err)
		if c.Node("node-c").Labels["by"] != "" {
			t.Error("Flux has not undone kubectl's change, so the test proves nothing")
		}
	})
}
