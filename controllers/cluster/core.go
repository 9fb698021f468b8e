package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/predicate"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/coregroup"
	"github.com/quorate/quorate/pkg/snapshot"
)

// core lets through what happens to resources of core groups: the address and name of a cluster.
func core() predicate.Predicate {
	is := func(o client.Object) bool { return snapshot.CoreOf(o) != "" }
	return predicate.Funcs{
		CreateFunc: func(e event.CreateEvent) bool { return is(e.Object) },
		UpdateFunc: func(e event.UpdateEvent) bool { return is(e.ObjectOld) || is(e.ObjectNew) },
		DeleteFunc: func(e event.DeleteEvent) bool { return is(e.Object) },
	}
}

// keepCore makes the core group what spec.access says: what is missing is made, what differs is put back, what is too much is deleted, and goes
// when it is offline. The Cluster stays until then, or the hosts would never be told to stop. Each step is safe to be the last one before a crash.
func (r *Reconciler) keepCore(ctx context.Context, o *snapshot.Objects) error {
	is, err := r.readCore(ctx, o.Name)
	if err != nil {
		return err
	}
	want := coregroup.Want(o.Cluster)
	if want == nil && is.Group == nil && len(is.Resources) == 0 {
		return r.hold(ctx, o, false)
	}
	if want == nil {
		want = &coregroup.Objects{}
		if nobodyStops(o) { // then what is deleted goes because the Cluster has gone
			return errors.Join(r.remove(ctx, o, is, want), r.hold(ctx, o, false))
		}
		return r.remove(ctx, o, is, want)
	}
	if err := r.hold(ctx, o, true); err != nil {
		return err
	}
	return errors.Join(r.make(ctx, is, want), r.remove(ctx, o, is, want))
}

// nobodyStops says that the Cluster is to go and no view is known that would take its core group offline.
func nobodyStops(o *snapshot.Objects) bool {
	return o.Cluster != nil && o.Cluster.DeletionTimestamp != nil && (len(o.Nodes) == 0 || o.View() == nil)
}

// readCore reads what there is of the core group, whether or not its Cluster and its group are there.
func (r *Reconciler) readCore(ctx context.Context, cluster string) (*coregroup.Objects, error) {
	groups, resources, err := r.Inventory.All(ctx)
	if err != nil {
		return nil, fmt.Errorf("listing the objects of the core group of cluster %s: %w", cluster, err)
	}
	is := &coregroup.Objects{}
	for _, g := range groups {
		if snapshot.IsCore(g, cluster) {
			is.Group = g
		}
	}
	for _, res := range resources {
		if snapshot.IsCore(res, cluster) {
			is.Resources = append(is.Resources, res)
		}
	}
	return is, nil
}

// make makes what is missing, and puts back what differs.
func (r *Reconciler) make(ctx context.Context, is, want *coregroup.Objects) error {
	if is.Group == nil {
		if err := r.create(ctx, want.Group, want.Group.Spec.ClusterName); err != nil {
			return err
		}
	} else if merged, changed := coregroup.MergeGroup(is.Group, want.Group); changed && is.Group.DeletionTimestamp == nil {
		if err := r.update(ctx, merged); err != nil {
			return err
		}
	}
	for _, w := range want.Resources {
		there := find(is.Resources, w.Name)
		if there == nil {
			if err := r.create(ctx, w, want.Group.Spec.ClusterName); err != nil {
				return err
			}
			continue
		}
		if merged, changed := coregroup.MergeResource(there, w); changed && there.DeletionTimestamp == nil {
			if err := r.update(ctx, merged); err != nil {
				return err
			}
		}
	}
	return nil
}

// remove deletes what is there and not wanted.
func (r *Reconciler) remove(ctx context.Context, o *snapshot.Objects, is, want *coregroup.Objects) error {
	var unwanted []client.Object
	for _, there := range is.Resources {
		if find(want.Resources, there.Name) == nil {
			unwanted = append(unwanted, there)
		}
	}
	if is.Group != nil && want.Group == nil {
		unwanted = append(unwanted, is.Group)
	}
	unwanted = slices.DeleteFunc(unwanted, func(object client.Object) bool {
		return object.GetDeletionTimestamp() != nil // it goes when it is offline
	})
	if len(unwanted) == 0 {
		return nil
	}

	// Each kind has its own cache, so the cached Cluster can be older than its core group.
	if current, err := r.clusterIsCurrent(ctx, o); err != nil || !current {
		return err // the watch brings the next round
	}
	var errs []error
	for _, object := range unwanted {
		err := r.Client.Delete(ctx, object, client.Preconditions{UID: new(object.GetUID())})
		errs = append(errs, aboutCore("deleting", object, err))
	}
	return errors.Join(errs...)
}

// clusterIsCurrent reports whether the API server agrees with the cache about the Cluster's spec, or has no Cluster.
func (r *Reconciler) clusterIsCurrent(ctx context.Context, o *snapshot.Objects) (bool, error) {
	if r.Direct == nil {
		return true, nil
	}
	var current v1alpha1.Cluster
	err := r.Direct.Get(ctx, client.ObjectKey{Name: o.Name}, &current)
	if apierrors.IsNotFound(err) {
		return true, nil // no Cluster wants a core group
	}
	if err != nil {
		return false, fmt.Errorf("reading cluster %s before deleting from its core group: %w", o.Name, err)
	}
	return o.Cluster != nil && o.Cluster.UID == current.UID && o.Cluster.Generation == current.Generation, nil
}

func find(resources []*v1alpha1.Resource, name string) *v1alpha1.Resource {
	for _, r := range resources {
		if r.Name == name {
			return r
		}
	}
	return nil
}

func (r *Reconciler) create(ctx context.Context, o client.Object, cluster string) error {
	err := r.Client.Create(ctx, o)
	if !apierrors.IsAlreadyExists(err) {
		return aboutCore("creating", o, err)
	}
	there := o.DeepCopyObject().(client.Object)
	if err := r.Inventory.Client.Get(ctx, client.ObjectKeyFromObject(o), there); err != nil || snapshot.IsCore(there, cluster) {
		return aboutCore("reading", o, err) // the cache is behind, the watch brings the next round
	}
	return fmt.Errorf("%T %s/%s does not belong to cluster %s but has a name that the cluster's core group needs: delete it",
		o, o.GetNamespace(), o.GetName(), cluster)
}

func (r *Reconciler) update(ctx context.Context, o client.Object) error {
	return aboutCore("restoring", o, r.Client.Update(ctx, o))
}

func aboutCore(doing string, o client.Object, err error) error {
	if err == nil || apierrors.IsNotFound(err) && doing != "making" || apierrors.IsConflict(err) {
		return nil // gone, or written by somebody else meanwhile: the watch brings the next round
	}
	return fmt.Errorf("%s %s/%s of the core group: %w", doing, o.GetNamespace(), o.GetName(), err)
}

// hold keeps the Cluster from going, or lets it go.
func (r *Reconciler) hold(ctx context.Context, o *snapshot.Objects, on bool) error {
	if o.Cluster == nil || controllerutil.ContainsFinalizer(o.Cluster, v1alpha1.OfflineFirstFinalizer) == on || on && o.Cluster.DeletionTimestamp != nil {
		return nil
	}
	changed := o.Cluster.DeepCopy()
	if on {
		controllerutil.AddFinalizer(changed, v1alpha1.OfflineFirstFinalizer)
	} else {
		controllerutil.RemoveFinalizer(changed, v1alpha1.OfflineFirstFinalizer)
	}
	if err := r.Client.Patch(ctx, changed, client.MergeFromWithOptions(o.Cluster, client.MergeFromWithOptimisticLock{})); err != nil {
		if client.IgnoreNotFound(err) == nil || apierrors.IsConflict(err) {
			return nil
		}
		return fmt.Errorf("updating the finalizer of cluster %s: %w", o.Name, err)
	}
	o.Cluster = changed
	return nil
}
