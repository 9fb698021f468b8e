package kube

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/apiserver"
	"github.com/quorate/quorate/internal/testsupport/need"
)

var server *envtest.Environment

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	need.Package(need.APIServer)
	server = &envtest.Environment{
		CRDDirectoryPaths: []string{filepath.Join("..", "..", "config", "crd", "bases")}, ErrorIfCRDPathMissing: true,
		ControlPlaneStartTimeout: time.Minute, ControlPlaneStopTimeout: time.Minute,
	}
	defer func() {
		if err := server.Stop(); err != nil {
			fmt.Fprintln(os.Stderr, "stopping the control plane:", err)
		}
	}()
	if _, err := apiserver.Start(server); err != nil {
		fmt.Fprintln(os.Stderr, "starting the control plane:", err)
		return 1
	}
	return m.Run()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func client(t *testing.T) *Client {
	t.Helper()
	c, err := New(server.Config)
	must(t, err)
	return c
}

// TestObjects makes, reads, changes, lists and removes objects of Kubernetes' own kinds.
func TestObjects(t *testing.T) {
	c, ctx := client(t), t.Context()
	m := &ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "state", Labels: map[string]string{"of": "one"}},
		BinaryData: map[string][]byte{"state": {0, 1, 255}}, Immutable: true,
	}
	must(t, c.Create(ctx, m))
	if m.UID == "" {
		t.Error("the answer to a creation is not put into the object")
	}
	again := &ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: m.Namespace, Name: m.Name}}
	if err := c.Create(ctx, again); !apierrors.IsAlreadyExists(err) {
		t.Errorf("made twice: %v", err)
	}
	var got ConfigMap
	must(t, c.Get(ctx, KeyOf(m), &got))
	if string(got.BinaryData["state"]) != "\x00\x01\xff" || !got.Immutable {
		t.Errorf("read back: %+v", got)
	}
	for label, want := range map[string]int{"of=one": 1, "of=another": 0} {
		var list ConfigMapList
		must(t, c.List(ctx, "default", label, &list))
		if len(list.Items) != want {
			t.Errorf("%d objects with label %s, want %d", len(list.Items), label, want)
		}
	}
	must(t, c.Delete(ctx, m))
	if err := c.Get(ctx, KeyOf(m), &got); !apierrors.IsNotFound(err) {
		t.Errorf("after its removal: %v", err)
	}
	lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "l"}}
	must(t, c.Create(ctx, lease))
	late := lease.DeepCopy()
	lease.Annotations = map[string]string{"a": "b"}
	must(t, c.Update(ctx, lease))
	if err := c.Update(ctx, late); !apierrors.IsConflict(err) {
		t.Errorf("an update of what somebody has changed: %v", err)
	}
}

// TestApply: each manager has its own fields, and what it leaves out goes.
func TestApply(t *testing.T) {
	c, ctx := client(t), t.Context()
	node := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: "node-a"}, Spec: v1alpha1.NodeSpec{ClusterName: "demo", Addresses: []v1alpha1.NodeAddress{{Network: "lan", Address: "192.0.2.1"}}}}
	must(t, c.Create(ctx, node))
	status := func(manager string, agent map[string]any) string {
		t.Helper()
		version, err := c.Apply(ctx, Applied{
			Kind: "Node", Key: KeyOf(node), Manager: manager, Fields: map[string]any{"status": map[string]any{"agent": agent}}, Subresource: "status",
		})
		must(t, err)
		return version
	}
	status("first", map[string]any{"version": "1", "generation": 7})
	version := status("first", map[string]any{"version": "2"})
	must(t, c.Get(ctx, KeyOf(node), node))
	if a := node.Status.Agent; a == nil || a.Version != "2" || a.Generation != 0 || node.ResourceVersion != version {
		t.Errorf("after two applications the agent is %+v, at %s; want version 2 and nothing else, at %s", a, node.ResourceVersion, version)
	}
	patch := []byte(`[{"op": "add", "path": "/status/agent", "value": {"version": "3"}}]`)
	must(t, c.PatchStatus(ctx, node, types.JSONPatchType, patch, "second"))
	if node.Status.Agent.Version != "3" {
		t.Errorf("after a patch the agent is %+v", node.Status.Agent)
	}
	_, err := c.Apply(ctx, Applied{Kind: "Node", Key: KeyOf(node), Manager: "first", Fields: map[string]any{"spec": map[string]any{"availability": "Nowhere"}}})
	var refusal apierrors.APIStatus
	if !errors.As(err, &refusal) || !apierrors.IsInvalid(err) {
		t.Errorf("a value that there is not: %v", err)
	}
	if _, err := c.Apply(ctx, Applied{Kind: "Pod"}); err == nil {
		t.Error("an unknown kind is accepted")
	}
}

// TestCache follows what is made, moved and removed.
func TestCache(t *testing.T) {
	c := client(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	resource := func(name, group string) *v1alpha1.Resource {
		return &v1alpha1.Resource{
			ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name},
			Spec: v1alpha1.ResourceSpec{
				GroupName: group, Type: v1alpha1.TypeGenericApplication,
				ResourceParameters: v1alpha1.ResourceParameters{GenericApplication: &v1alpha1.GenericApplication{Command: []string{"/bin/true"}}},
			},
		}
	}
	first := resource("first", "g")
	must(t, c.Create(ctx, first))
	type change struct{ before, after string }
	changes := make(chan change, 16)
	group := func(o Object) string {
		if r, ok := o.(*v1alpha1.Resource); ok {
			return r.Spec.GroupName
		}
		return ""
	}
	cache, err := NewCache(server.Config, func(before, after Object) { changes <- change{group(before), group(after)} },
		[]Index{{Of: first, Name: "group", Value: group}}, &v1alpha1.Resource{}, &v1alpha1.Cluster{})
	must(t, err)
	ended := make(chan struct{})
	go func() {
		cache.Run(ctx)
		close(ended)
	}()
	if !cache.Complete(ctx) {
		t.Fatal("nothing was listed")
	}
	want := func(w change) {
		t.Helper()
		select {
		case got := <-changes:
			if got != w {
				t.Errorf("told of %+v, want %+v", got, w)
			}
		case <-time.After(20 * time.Second):
			t.Fatalf("never told of %+v", w)
		}
	}
	want(change{"", "g"})
	of := (*v1alpha1.Resource)(nil)
	found, err := cache.Get(of, KeyOf(first))
	must(t, err)
	if found == nil || len(found.GetManagedFields()) > 0 {
		t.Errorf("the copy is %+v, want one without managed fields", found)
	}
	first.Labels = map[string]string{"a": "b"}
	must(t, c.Update(ctx, first))
	want(change{"g", "g"})
	must(t, c.Create(ctx, resource("second", "other")))
	want(change{"", "other"})
	for value, n := range map[string]int{"g": 1, "other": 1, "none": 0} {
		if some, err := cache.By(of, "group", "default", value); err != nil || len(some) != n {
			t.Errorf("group %s has %d resources, %v", value, len(some), err)
		}
	}
	must(t, c.Delete(ctx, first))
	want(change{"g", "g"})
	if all, err := cache.List(of); err != nil || len(all) != 1 {
		t.Errorf("%d resources are left, %v", len(all), err)
	}
	if gone, err := cache.Get(of, KeyOf(first)); err != nil || gone != nil {
		t.Errorf("after its removal: %v, %v", gone, err)
	}
	if _, err := cache.Get(&Secret{}, Key{Name: "s"}); err == nil {
		t.Error("a kind without copies is none that has no objects")
	}
	cancel()
	select {
	case <-ended:
	case <-time.After(20 * time.Second):
		t.Error("the cache does not end")
	}
}
