package migration

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/controllers/controllertest"
	"github.com/quorate/quorate/internal/testsupport/need"
)

const (
	before, after = "v1alpha1", "v1beta1"
	groups        = stretch + 10
)

// bed is an API server whose kinds get another version.
type bed struct {
	*testing.T
	*controllertest.Environment
}

func (b bed) must(err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func (b bed) definition(kind string) *apiextensionsv1.CustomResourceDefinition {
	b.Helper()
	crd := &apiextensionsv1.CustomResourceDefinition{}
	b.must(b.Admin.Get(b.Context(), client.ObjectKey{Name: kind + ".quorate.io"}, crd))
	return crd
}

func object(version, kind, namespace, name string, content map[string]any) *unstructured.Unstructured {
	o := &unstructured.Unstructured{Object: content}
	o.SetAPIVersion("quorate.io/" + version)
	o.SetKind(kind)
	o.SetNamespace(namespace)
	o.SetName(name)
	return o
}

// report writes a Node's status as its agent does.
func (b bed) report(version, agent string) error {
	o := object(version, "Node", "", "node-a", map[string]any{"status": map[string]any{"agent": map[string]any{"version": agent}}})
	return b.Admin.Status().Apply(b.Context(), client.ApplyConfigurationFromUnstructured(o), client.FieldOwner(v1alpha1.AgentFieldManager), client.ForceOwnership)
}

// fill makes objects of all kinds, and so many groups that the migration tells how far it is.
func (b bed) fill() {
	b.Helper()
	cluster := map[string]any{"spec": map[string]any{
		"networks":  []any{map[string]any{"name": "lan", "role": "InternalAndClient", "cidrs": []any{"10.0.0.0/24"}}},
		"heartbeat": map[string]any{"keySecretRef": map[string]any{"namespace": "quorate-system", "name": "key"}},
	}}
	quorum := map[string]any{"spec": map[string]any{"clusterName": "demo", "mode": "NodeMajority"}}
	node := map[string]any{"spec": map[string]any{"clusterName": "demo", "addresses": []any{map[string]any{"network": "lan", "address": "10.0.0.1"}}}}
	address := map[string]any{"spec": map[string]any{"groupName": "g000", "type": "IPAddress", "ipAddress": map[string]any{"network": "lan", "address": "10.0.0.9/24"}}}
	for _, o := range []*unstructured.Unstructured{
		object(before, "Cluster", "", "demo", cluster), object(before, "QuorumConfig", "", "demo", quorum), object(before, "Node", "", "node-a", node),
		object(before, "Resource", "default", "ip", address),
	} {
		b.must(b.Admin.Create(b.Context(), o))
	}
	for i := range groups {
		b.must(b.Admin.Create(b.Context(), object(before, "ResourceGroup", "default", fmt.Sprintf("g%03d", i), map[string]any{"spec": map[string]any{"clusterName": "demo"}})))
	}
	b.must(b.report(before, "1"))
}

// upgrade has objects stored in a second version of each definition, and the first served no more, as a release does that follows the rules of
// docs/upgrade.md.
func (b bed) upgrade() {
	b.Helper()
	for _, kind := range kinds {
		crd := b.definition(kind)
		second := crd.Spec.Versions[0].DeepCopy()
		second.Name = after
		crd.Spec.Versions[0].Storage, crd.Spec.Versions[0].Served = false, false
		crd.Spec.Versions = append(crd.Spec.Versions, *second)
		b.must(b.Admin.Update(b.Context(), crd))
		b.until(func(ctx context.Context) error { _, err := b.list(ctx, crd); return err })
	}
}

// until waits for what the API server does a moment after a definition has changed.
func (b bed) until(ok func(context.Context) error) {
	b.Helper()
	var last error
	if err := wait.PollUntilContextTimeout(b.Context(), 50*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
		last = ok(ctx)
		return last == nil, nil
	}); err != nil {
		b.Fatalf("%v: %v", err, last)
	}
}

// list reads all objects in the second version.
func (b bed) list(ctx context.Context, crd *apiextensionsv1.CustomResourceDefinition) ([]unstructured.Unstructured, error) {
	list := &unstructured.UnstructuredList{}
	list.SetAPIVersion("quorate.io/" + after)
	list.SetKind(crd.Spec.Names.ListKind)
	err := b.Admin.List(ctx, list)
	return list.Items, err
}

// TestMigration: all objects of all kinds are stored in a second version, by a manager with its own rights that is stopped on the way. Then the first
// version can be taken away: every object can be read, and agents can write.
func TestMigration(t *testing.T) {
	need.Test(t, need.APIServer)
	env, err := controllertest.Start(t.Context(), "../../config")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := env.Stop(); err != nil {
			t.Error(err)
		}
	})
	b := bed{t, env}
	b.fill()
	b.upgrade()

	writes, dieAt := 0, 30
	dead := errors.New("the manager is dead")
	c := interceptor.NewClient(env.Manager, interceptor.Funcs{
		Patch: func(ctx context.Context, c client.WithWatch, o client.Object, patch client.Patch, opts ...client.PatchOption) error {
			if writes++; dieAt > 0 && writes > dieAt {
				return dead
			}
			return c.Patch(ctx, o, patch, opts...)
		},
	})
	m := &Migrator{Client: c, Reader: env.Manager, Clock: clock.RealClock{}}
	if err := m.Migrate(t.Context(), "resourcegroups.quorate.io"); !errors.Is(err, dead) {
		t.Fatalf("the migration that was to be stopped: %v", err)
	}
	crd := b.definition("resourcegroups")
	if !slices.Equal(crd.Status.StoredVersions, []string{before, after}) {
		t.Fatalf("stored versions half-way: %v", crd.Status.StoredVersions)
	}
	wantProgress(t, crd, reasonFailed, "30 objects were migrated to version v1beta1")
	half, err := b.list(t.Context(), crd)
	b.must(err)

	dieAt = 0
	for _, kind := range kinds {
		b.must(m.Migrate(t.Context(), kind+".quorate.io"))
		crd := b.definition(kind)
		if !slices.Equal(crd.Status.StoredVersions, []string{after}) {
			t.Errorf("stored versions of %s: %v", kind, crd.Status.StoredVersions)
		}
		wantProgress(t, crd, reasonSucceeded, "objects are stored in version v1beta1")
	}
	whole, err := b.list(t.Context(), crd)
	b.must(err)
	unchanged := 0
	for i := range whole {
		if whole[i].GetResourceVersion() == half[i].GetResourceVersion() {
			unchanged++
		}
	}
	if len(whole) != groups || unchanged != 30 {
		t.Errorf("%d of %d groups were not written again, want the 30 that had been written before", unchanged, len(whole))
	}
	writes = 0
	b.must(m.Migrate(t.Context(), "resourcegroups.quorate.io"))
	if writes > 0 {
		t.Errorf("%d writes when all is done", writes)
	}
	b.withoutFirst()
}

// withoutFirst takes the first version away, as a later release does.
func (b bed) withoutFirst() {
	for _, kind := range kinds {
		crd := b.definition(kind)
		crd.Spec.Versions = crd.Spec.Versions[1:]
		b.must(b.Admin.Update(b.Context(), crd))
		b.until(func(ctx context.Context) error {
			all, err := b.list(ctx, crd)
			if err == nil && len(all) == 0 {
				err = errors.New("no object of " + kind + " is left")
			}
			return err
		})
	}
	b.until(func(context.Context) error { return b.report(after, "2") })
	var node unstructured.Unstructured
	node.SetGroupVersionKind(object(after, "Node", "", "", map[string]any{}).GroupVersionKind())
	b.must(b.Admin.Get(b.Context(), client.ObjectKey{Name: "node-a"}, &node))
	owners := 0
	for _, f := range node.GetManagedFields() {
		if f.Manager == v1alpha1.AgentFieldManager {
			owners++
		}
	}
	version, _, _ := unstructured.NestedString(node.Object, "status", "agent", "version")
	if version != "2" || owners != 1 {
		b.Errorf("the agent's version is %q, and it owns its fields %d times", version, owners)
	}
}

// wantProgress looks at what the definition says of a migration that has ended.
func wantProgress(t *testing.T, crd *apiextensionsv1.CustomResourceDefinition, reason, message string) {
	t.Helper()
	for _, c := range crd.Status.Conditions {
		if c.Type == apiextensionsv1.StorageMigrating && c.Status == apiextensionsv1.ConditionFalse && c.Reason == reason && strings.Contains(c.Message, message) {
			return
		}
	}
	t.Errorf("%s does not say %s, %q: %+v", crd.Name, reason, message, crd.Status.Conditions)
}
