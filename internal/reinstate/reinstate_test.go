package reinstate

import (
	"context"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/internal/outside/outsidetest"
	"github.com/quorate/quorate/internal/testsupport/apiseam"
)

func newAPI(t *testing.T, existing ...client.Object) client.WithWatch {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	return fake.NewClientBuilder().WithScheme(scheme).WithStatusSubresource(&v1alpha1.Resource{}).
		WithObjects(existing...).Build()
}

func savedDisk() *v1alpha1.Resource {
	r := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "disk", UID: "former"}}
	r.Spec.DesiredState = v1alpha1.DesiredOnline
	r.Status.Provisioned = true
	return r
}

// stored returns nil if the disk does not exist.
func stored(t *testing.T, api client.Client) *v1alpha1.Resource {
	t.Helper()
	r := &v1alpha1.Resource{}
	if api.Get(t.Context(), client.ObjectKeyFromObject(savedDisk()), r) != nil {
		return nil
	}
	return r
}

func TestOutsideCalls(t *testing.T) {
	outsidetest.Explore(t, outsidetest.Options{}, func(t *testing.T, run *outsidetest.Run) {
		api := newAPI(t)
		model := func(context.Context, outside.Call) (any, error) {
			if r := stored(t, api); r != nil && r.Spec.DesiredState != v1alpha1.DesiredOffline && !r.Status.Provisioned {
				t.Error("the disk may start without its status")
			}
			return nil, outsidetest.ErrReal
		}
		var err error
		restore := func(ctx context.Context) { err = Resource(ctx, apiseam.Wrap(api), savedDisk()) }

		run.Start("command", model).Do(restore)
		run.Heal()
		run.Start("command", model).Do(restore)

		r := stored(t, api)
		inherited := r != nil && r.Identity() == "former" && r.Status.Provisioned
		if err != nil || !inherited || r.Spec.DesiredState != v1alpha1.DesiredOnline || Unfinished(r) {
			t.Errorf("got %v and %+v", err, r)
		}
	})
}

// An operator accepts an empty disk by creating its Resource again.
func TestNamesakeIsLeftAlone(t *testing.T) {
	api := newAPI(t, &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "disk", UID: "new"}})

	err := Resource(t.Context(), api, savedDisk())

	if r := stored(t, api); err != nil || r.Identity() != "new" || r.Status.Provisioned {
		t.Errorf("got %v and %+v", err, r)
	}
}
