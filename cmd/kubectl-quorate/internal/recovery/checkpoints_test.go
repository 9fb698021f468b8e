package recovery

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/backup"
)

// The hosts find a resource's saves by its identity, and order them by their epochs (O7).
func TestRestoredResourceKeepsItsIdentityAndEpoch(t *testing.T) {
	groupAt := func(namespace, name string, epoch int64) *v1alpha1.ResourceGroup {
		g := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
		g.Status.Assignment = &v1alpha1.Assignment{Epoch: epoch}
		return g
	}
	groups := []*v1alpha1.ResourceGroup{groupAt("other", "web", 2), groupAt("demo", "db", 3), groupAt("demo", "web", 7)}

	saved := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "app", UID: "former"}}
	saved.Spec.GroupName = "web"
	saved.Spec.DesiredState = v1alpha1.DesiredOnline

	scheme := runtime.NewScheme()
	if err := errors.Join(v1alpha1.AddToScheme(scheme), corev1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	api := fake.NewClientBuilder().WithScheme(scheme).WithStatusSubresource(saved).Build()

	r := &rebuilder{api: api, file: &backup.File{Groups: groups}}
	if err := r.createWithCheckpoint(t.Context(), saved); err != nil {
		t.Fatal(err)
	}

	var got v1alpha1.Resource
	if err := api.Get(t.Context(), client.ObjectKeyFromObject(saved), &got); err != nil {
		t.Fatal(err)
	}
	if got.Status.OriginalUID != "former" || got.Status.Epoch != 7 {
		t.Errorf("the resource has the identity %q and epoch %d, want former and 7", got.Status.OriginalUID, got.Status.Epoch)
	}
	if got.Spec.DesiredState != v1alpha1.DesiredOnline {
		t.Errorf("the resource stays %s", got.Spec.DesiredState)
	}
}

// restoredDisk restores a backup with one disk that has held data, and returns the disk's new object.
func restoredDisk(t *testing.T, mayPatchStatus bool, restore func(*rebuilder, contents) error) *v1alpha1.Resource {
	t.Helper()
	disk := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "disk", UID: "former"}}
	disk.Spec.DesiredState = v1alpha1.DesiredOnline
	disk.Status.Provisioned = true
	file := &backup.File{
		Cluster: &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo"}}, Resources: []*v1alpha1.Resource{disk},
	}

	scheme := runtime.NewScheme()
	if err := errors.Join(v1alpha1.AddToScheme(scheme), corev1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	allow := func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
		if review, ok := o.(*authorizationv1.SelfSubjectAccessReview); ok {
			review.Status.Allowed = mayPatchStatus
			return nil
		}
		return c.Create(ctx, o, opts...)
	}
	api := fake.NewClientBuilder().WithScheme(scheme).WithStatusSubresource(disk).
		WithInterceptorFuncs(interceptor.Funcs{Create: allow}).Build()

	got := &v1alpha1.Resource{}
	err := restore(&rebuilder{options: &options{}, api: api, file: file, out: t.Output()}, contents{})
	if err := errors.Join(err, api.Get(t.Context(), client.ObjectKeyFromObject(disk), got)); err != nil {
		t.Fatal(err)
	}
	return got
}

func TestRestoredStorageIsNotCreatedAgain(t *testing.T) {
	for name, restore := range map[string]func(*rebuilder, contents) error{
		"after a deletion": func(r *rebuilder, all contents) error { return r.refill(t.Context(), all, true) },
		"on new hosts":     func(r *rebuilder, all contents) error { return r.formAnew(t.Context(), all) },
	} {
		if got := restoredDisk(t, true, restore); !got.Status.Provisioned || got.Spec.DesiredState != v1alpha1.DesiredOnline {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

// The role quorate-admin may not write any status.
func TestRestoreWithoutTheRightToWriteStatuses(t *testing.T) {
	got := restoredDisk(t, false, func(r *rebuilder, all contents) error {
		spec := &r.file.Resources[0].Spec
		spec.Checkpoints = []v1alpha1.Checkpoint{{Path: "/etc/app"}}
		if err := r.refill(t.Context(), all, true); !strings.Contains(fmt.Sprint(err), "needs its former identity") {
			t.Errorf("with a checkpoint: got %v", err)
		}

		spec.Checkpoints = nil
		return r.refill(t.Context(), all, true)
	})

	if !backup.MarkedAsHeldData(got) || got.Status.Provisioned || got.Spec.DesiredState != v1alpha1.DesiredOnline {
		t.Errorf("got %+v", got)
	}
}
