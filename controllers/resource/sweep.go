package resource

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// sweep deletes the Services and slices that their network names no longer use.
//
// A Service that is deleted by mistake comes back with another cluster IP, and without what its users have set. Each
// deletion therefore needs evidence about the owner. That a pass or a cache lacks the owner is no evidence.
func (r *Reconciler) sweep(ctx context.Context, at *pass) error {
	examined := make(map[types.UID]bool, len(at.todo))
	for _, res := range at.todo {
		examined[res.UID] = true
	}

	var errs []error
	check := func(o client.Object, kind string) {
		unused, err := r.unused(ctx, at, examined, o)
		if unused {
			err = remove(ctx, r.Client, o)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("cleaning up the %s %s of a network name: %w", kind, client.ObjectKeyFromObject(o), err))
		}
	}
	for _, s := range at.made.services {
		check(s, "Service")
	}
	for _, s := range at.made.slices {
		check(s, "EndpointSlice")
	}
	return errors.Join(errs...)
}

// unused reports whether the object's owner is known not to need it.
func (r *Reconciler) unused(ctx context.Context, at *pass, examined map[types.UID]bool, o client.Object) (bool, error) {
	ref := metav1.GetControllerOf(o)
	if ref == nil || ref.Kind != "Resource" || ref.APIVersion != v1alpha1.SchemeGroupVersion.String() {
		return false, nil
	}
	if owner := at.Resource(o.GetNamespace(), ref.Name); owner != nil && owner.UID == ref.UID {
		return examined[owner.UID] && !at.needs(owner, o), nil
	}

	// The cluster's objects lack a Resource whose group is missing, and the cache may lag. The API server has the last
	// word, but is asked only if the cache suggests a deletion.
	for _, reader := range []client.Reader{r.Inventory.Client, r.Direct} {
		var owner v1alpha1.Resource
		err := reader.Get(ctx, client.ObjectKey{Namespace: o.GetNamespace(), Name: ref.Name}, &owner)
		if client.IgnoreNotFound(err) != nil {
			return false, err
		}
		if err == nil && owner.UID == ref.UID && neededWithoutGroup(&owner, o) {
			return false, nil
		}
	}
	return true, nil
}

// needs reports whether a Resource of this pass keeps the object. One that is invalid or being deleted keeps all.
func (at *pass) needs(res *v1alpha1.Resource, o client.Object) bool {
	if at.unusable(res) || res.DeletionTimestamp != nil {
		return true
	}
	want := at.wants(res)
	if want == nil || at.made.foreign[res.UID] {
		return false
	}
	isObject := func(s *discoveryv1.EndpointSlice) bool { return s.Name == o.GetName() }
	return want.Service.Name == o.GetName() || slices.ContainsFunc(want.Slices, isObject)
}

// neededWithoutGroup is needs for a Resource that no pass over this cluster updates. Its slices go once it is offline,
// because they might still list addresses.
func neededWithoutGroup(res *v1alpha1.Resource, o client.Object) bool {
	name := snapshot.InEffect(res).Spec.NetworkName
	if name == nil || name.Service == nil {
		return false
	}
	_, isService := o.(*corev1.Service)
	return isService || res.Status.State == v1alpha1.ResourceOnline
}

func remove(ctx context.Context, c client.Client, o client.Object) error {
	if o.GetDeletionTimestamp() != nil {
		return nil
	}
	// The version keeps an object that has got another owner since it was cached.
	err := c.Delete(ctx, o, client.Preconditions{UID: new(o.GetUID()), ResourceVersion: new(o.GetResourceVersion())})
	if apierrors.IsNotFound(err) || apierrors.IsConflict(err) {
		return nil
	}
	return err
}
