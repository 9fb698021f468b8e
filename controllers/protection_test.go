package controllers_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/controllers/controllertest"
)

func refusedByProtection(err error) bool {
	return apierrors.IsForbidden(err) && strings.Contains(err.Error(), "spec.deletionProtection to false")
}

// awaitProtection waits until the deletion of each object is refused, or allowed. An API server learns of a new CRD as a policy's
// parameter kind within 30 s.
func awaitProtection(t *testing.T, refused bool, objects ...client.Object) {
	t.Helper()
	for _, o := range objects {
		var last error
		err := wait.PollUntilContextTimeout(t.Context(), 100*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
			last = env.Admin.Delete(ctx, o, client.DryRunAll)
			return refused && refusedByProtection(last) || !refused && last == nil, nil
		})
		if err != nil {
			t.Fatalf("deleting %T %s: got %v, want refused=%v", o, o.GetName(), last, refused)
		}
	}
}

func TestDeletionProtection(t *testing.T) {
	w := controllertest.NewWorld(t, env, "protect", "protect-a", "protect-b", "protect-c")
	w.Group("shop", 1)
	w.Group("news", 2)
	w.Settle()
	w.View("protect-a", "protect-b", "protect-c")
	protect := func(on bool) {
		g := w.G("shop")
		w.Update(g, func() { g.Spec.DeletionProtection = on })
		w.Settle()
	}
	protect(true)
	epoch := w.G("shop").Status.Assignment.Epoch
	named := func(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Name: name} }
	guarded := []client.Object{
		w.G("shop"), &w.Resources("shop")[0], w.Cluster(),
		&corev1.Namespace{ObjectMeta: named(w.Name)}, &corev1.Namespace{ObjectMeta: named(v1alpha1.SystemNamespace)},
		&apiextensionsv1.CustomResourceDefinition{ObjectMeta: named("resources.quorate.io")},
	}
	awaitProtection(t, true, guarded...)

	otherNamespace, otherCluster := &corev1.Namespace{ObjectMeta: named("protect-other")}, controllertest.NewCluster("protect-other")
	w.Create(otherNamespace, otherCluster)
	awaitProtection(t, false, w.G("news"), &w.Resources("news")[0], otherNamespace, otherCluster)
	w.Delete(otherCluster)

	// The namespace controller empties a namespace with these requests.
	for _, kind := range []client.Object{&v1alpha1.Resource{}, &v1alpha1.ResourceGroup{}} {
		if err := env.Admin.DeleteAllOf(t.Context(), kind, client.InNamespace(w.Name)); !refusedByProtection(err) {
			t.Errorf("deleting every %T: %v", kind, err)
		}
	}
	w.Settle()
	g := w.G("shop")
	states := fmt.Sprint(g.Status.State, " ", g.Status.Assignment.Epoch == epoch)
	for _, r := range w.Resources("shop") {
		states += " " + string(r.Status.State)
	}
	if want := "Online true" + strings.Repeat(" Online", len(controllertest.GroupResources(w.Name, "shop", 1))); states != want {
		t.Errorf("got %q, want %q", states, want)
	}

	protect(false)
	awaitProtection(t, false, guarded...)
}
