package deletion

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/snapshot"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func meta(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: "demo", Name: name, UID: types.UID(name), Finalizers: []string{v1alpha1.OfflineFirstFinalizer}}
}

func group(name string, providers ...string) *v1alpha1.ResourceGroup {
	g := &v1alpha1.ResourceGroup{ObjectMeta: meta(name), Spec: v1alpha1.ResourceGroupSpec{ClusterName: "east"}}
	for _, p := range providers {
		g.Spec.DependsOn = append(g.Spec.DependsOn, v1alpha1.GroupReference{Name: p})
	}
	return g
}

// resource returns an online resource. A provider "a|b" stands for anyOf.
func resource(group, name string, providers ...string) *v1alpha1.Resource {
	r := &v1alpha1.Resource{
		ObjectMeta: meta(name), Spec: v1alpha1.ResourceSpec{GroupName: group},
		Status: v1alpha1.ResourceStatus{State: v1alpha1.ResourceOnline, Node: "node-a"},
	}
	for _, p := range providers {
		d := v1alpha1.Dependency{Name: p}
		if strings.Contains(p, "|") {
			d = v1alpha1.Dependency{AnyOf: strings.Split(p, "|")}
		}
		r.Spec.DependsOn = append(r.Spec.DependsOn, d)
	}
	return r
}

func objects() *snapshot.Objects {
	foreign := resource("db", "foreign", "disk")
	foreign.Namespace = "other"
	return &snapshot.Objects{
		Name: "east", Cluster: &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "east"}},
		Nodes:  []*v1alpha1.Node{{ObjectMeta: metav1.ObjectMeta{Name: "node-a"}, Spec: v1alpha1.NodeSpec{ClusterName: "east"}}},
		Groups: []*v1alpha1.ResourceGroup{group("db"), group("web", "db"), group("loop")},
		Resources: []*v1alpha1.Resource{
			resource("db", "disk"), resource("db", "ip4"), resource("db", "ip6"), resource("db", "name", "ip4|ip6"), resource("db", "sql", "disk", "name"),
			resource("web", "httpd"), resource("loop", "a", "c"), resource("loop", "b", "a"), resource("loop", "c", "b"), foreign,
		},
	}
}

func plan(o *snapshot.Objects, target Ref, cascade bool) (*Plan, error) {
	return NewPlan(o, Request{Namespace: "demo", Target: target, Cascade: cascade, Now: time.Unix(1e9, 0)})
}

func TestOrder(t *testing.T) {
	for target, want := range map[Ref]string{
		{Resource, "sql"}:  "res/sql",
		{Resource, "disk"}: "res/sql res/disk",
		{Resource, "ip6"}:  "res/sql res/name res/ip6",
		{Resource, "a"}:    "res/c res/b res/a",
		{Group, "web"}:     "res/httpd rg/web",
		{Group, "db"}:      "res/httpd rg/web res/sql res/disk res/name res/ip4 res/ip6 rg/db",
	} {
		p, err := plan(objects(), target, true)
		must(t, err)
		var got []string
		for _, o := range p.Objects {
			got = append(got, o.String())
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %v, want %s", target, got, want)
		}
		_, err = plan(objects(), target, false)
		if _, refused := errors.AsType[*DependentsError](err); refused != (len(got) > 1) {
			t.Errorf("%s without cascade: %v", target, err)
		}
	}
}

func TestRefusals(t *testing.T) {
	for want, change := range map[string]func(*snapshot.Objects){
		"cluster east is in maintenance":   func(o *snapshot.Objects) { o.Cluster.Spec.Maintenance = true },
		"group db is in maintenance":       func(o *snapshot.Objects) { o.Groups[0].Spec.Maintenance = true },
		"node node-a is in maintenance":    func(o *snapshot.Objects) { o.Nodes[0].Spec.Maintenance = true },
		"group db has deletion protection": func(o *snapshot.Objects) { o.Groups[0].Spec.DeletionProtection = true },
		"has no res/disk":                  func(o *snapshot.Objects) { o.Resources = o.Resources[1:] },
	} {
		o := objects()
		change(o)
		if _, err := plan(o, Ref{Resource, "disk"}, true); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestCoreGroupIsRefused(t *testing.T) {
	o := objects()
	core := o.Groups[0]
	core.Namespace, core.Labels = v1alpha1.SystemNamespace, map[string]string{v1alpha1.CoreGroupLabel: "east"}
	core.OwnerReferences = []metav1.OwnerReference{{Kind: "Cluster", Name: "east", Controller: new(true)}}
	_, err := NewPlan(o, Request{Namespace: core.Namespace, Target: Ref{Group, core.Name}, Cascade: true})
	if err == nil || !strings.Contains(err.Error(), "remove spec.access") {
		t.Errorf("got %v", err)
	}
}

// scene is a plan to delete res/ip4, and so res/sql and res/name, on a fake API server.
type scene struct {
	*testing.T
	plan *Plan
	api  client.WithWatch
}

func newScene(t *testing.T) scene {
	t.Helper()
	o, scheme := objects(), runtime.NewScheme()
	p, err := plan(o, Ref{Resource, "ip4"}, true)
	must(t, errors.Join(err, v1alpha1.AddToScheme(scheme)))
	b := fake.NewClientBuilder().WithScheme(scheme)
	for _, r := range objects().Resources {
		b.WithObjects(r)
	}
	return scene{t, p, b.Build()}
}

func (s scene) edit(name string, change func(*v1alpha1.Resource)) {
	s.Helper()
	r := &v1alpha1.Resource{}
	must(s.T, s.api.Get(s.Context(), client.ObjectKey{Namespace: "demo", Name: name}, r))
	change(r)
	must(s.T, s.api.Update(s.Context(), r))
}

func (s scene) stopped(name string) {
	s.Helper()
	s.edit(name, func(r *v1alpha1.Resource) { r.Finalizers = nil })
}

// advance takes a step and checks which resources are then being deleted.
func (s scene) advance(wantErr error, deleting ...string) (done bool) {
	s.Helper()
	done, err := s.plan.advance(s.Context(), s.api, func(Object) {})
	if !errors.Is(err, wantErr) {
		s.Fatalf("got the error %v, want %v", err, wantErr)
	}
	var list v1alpha1.ResourceList
	must(s.T, s.api.List(s.Context(), &list))
	var got []string
	for _, r := range list.Items {
		if r.DeletionTimestamp != nil {
			got = append(got, r.Name)
		}
	}
	if !slices.Equal(got, deleting) {
		s.Fatalf("%v are being deleted, want %v", got, deleting)
	}
	return done
}

func TestProvidersWaitForDependents(t *testing.T) {
	s := newScene(t)
	for _, name := range []string{"sql", "name", "ip4"} {
		s.advance(nil, name)
		if s.advance(nil, name) { // the second step must wait too
			t.Fatalf("done while %s runs", name)
		}
		s.stopped(name)
	}
	if !s.advance(nil) {
		t.Error("not done")
	}
}

func TestNewDependentIsNotDeleted(t *testing.T) {
	s := newScene(t)
	must(t, s.api.Create(t.Context(), resource("db", "late", "name")))
	s.advance(ErrOutdated)
}

func TestRecreatedDependentIsNotDeleted(t *testing.T) {
	s := newScene(t)
	s.advance(nil, "sql")
	s.stopped("sql")
	again := resource("db", "sql", "name")
	again.UID = "another"
	must(t, s.api.Create(t.Context(), again))
	s.advance(ErrOutdated)
}

func TestFormerDependentsAreKept(t *testing.T) {
	s := newScene(t)
	s.edit("name", func(r *v1alpha1.Resource) { r.Spec.DependsOn = []v1alpha1.Dependency{{Name: "ip6"}} })
	s.advance(nil, "ip4")
	if got := s.plan.Objects[0].Progress; got != Kept {
		t.Errorf("res/sql is %s", got)
	}
}

func TestExecuteRetriesOutagesButNotRefusals(t *testing.T) {
	s := newScene(t)
	forbidden := apierrors.NewForbidden(schema.GroupResource{}, "sql", errors.New("no"))
	answers := []error{apierrors.NewServiceUnavailable("restarting"), forbidden}
	api := interceptor.NewClient(s.api, interceptor.Funcs{Delete: func(context.Context, client.WithWatch, client.Object, ...client.DeleteOption) (err error) {
		err, answers = answers[0], answers[1:]
		return err
	}})
	var changes []Object
	if err := s.plan.Execute(t.Context(), api, func(o Object) { changes = append(changes, o) }); !errors.Is(err, forbidden) {
		t.Errorf("got %v", err)
	}
	if diff := cmp.Diff([]Object(nil), changes); diff != "" {
		t.Errorf("progress without a deletion:\n%s", diff)
	}
}

func TestFrozenOutput(t *testing.T) {
	frozen.JSON[Plan](t, "cli/delete.json")
}
