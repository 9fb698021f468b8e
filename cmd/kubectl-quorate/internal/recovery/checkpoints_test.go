package recovery

import (
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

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
