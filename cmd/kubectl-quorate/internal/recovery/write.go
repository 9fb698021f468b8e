package recovery

import (
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
)

// writers is the number of concurrent requests.
const writers = 8

// onConflict paces the retries of a write that competes with the manager's and the agents' writes.
var onConflict = wait.Backoff{Steps: 30, Duration: 10 * time.Millisecond, Factor: 1.2, Jitter: 1}

func inParallel(ctx context.Context, objects []client.Object, do func(context.Context, client.Object) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(writers)
	for _, o := range objects {
		group.Go(func() error { return do(ctx, o) })
	}
	return group.Wait()
}

// createAll creates objects in their order of kinds, and the namespaces that they need.
func (r *rebuilder) createAll(ctx context.Context, objects []client.Object) error {
	var namespaces []string
	var groups, resources []client.Object
	for _, o := range objects {
		switch o.(type) {
		case *v1alpha1.ResourceGroup:
			groups, namespaces = append(groups, o), append(namespaces, o.GetNamespace())
		case *v1alpha1.Resource:
			resources, namespaces = append(resources, o), append(namespaces, o.GetNamespace())
		default:
			if err := r.create(ctx, o); err != nil {
				return err
			}
		}
	}
	slices.Sort(namespaces)
	for _, name := range slices.Compact(namespaces) {
		if err := r.createNamespace(ctx, name); err != nil {
			return err
		}
	}
	if err := inParallel(ctx, groups, r.create); err != nil {
		return err
	}
	return inParallel(ctx, resources, r.create)
}

func (r *rebuilder) createNamespace(ctx context.Context, name string) error {
	if r.api.Get(ctx, client.ObjectKey{Name: name}, &corev1.Namespace{}) == nil {
		return nil
	}
	err := r.api.Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}})
	if client.IgnoreAlreadyExists(err) != nil {
		return fmt.Errorf("creating the namespace %s: %w", name, err)
	}
	return nil
}

// create creates an object like o, unless GitOps or the manager was faster. A Cluster is marked as recovering from the start.
func (r *rebuilder) create(ctx context.Context, o client.Object) error {
	object := recreated(o)
	if cluster, ok := object.(*v1alpha1.Cluster); ok {
		metav1.SetMetaDataAnnotation(&cluster.ObjectMeta, v1alpha1.RecoveringAnnotation, "true")
	}
	if err := r.api.Create(ctx, object, client.FieldOwner(creator)); client.IgnoreAlreadyExists(err) != nil {
		return fmt.Errorf("creating %s: %w", label(o), err)
	}
	return nil
}

// remove deletes a Node at once. Its finalizer waits for the host to leave the cluster, which must not happen here.
func (r *rebuilder) remove(ctx context.Context, o client.Object) error {
	err := r.api.Delete(ctx, blank(o))
	if err == nil {
		err = retry.RetryOnConflict(onConflict, func() error {
			left := blank(o)
			if err := r.api.Get(ctx, client.ObjectKeyFromObject(o), left); err != nil || left.GetDeletionTimestamp() == nil {
				return err
			}
			left.SetFinalizers(slices.DeleteFunc(left.GetFinalizers(), func(name string) bool { return name == v1alpha1.DepartureFinalizer }))
			return r.api.Update(ctx, left)
		})
	}
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("deleting %s: %w", label(o), err)
	}
	return nil
}

// markRecovering sets or removes the annotation that keeps the manager waiting, if the Cluster exists.
func (r *rebuilder) markRecovering(ctx context.Context, on bool) error {
	value := "null"
	if on {
		value = `"true"`
	}
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%s}}}`, v1alpha1.RecoveringAnnotation, value)
	if err := r.api.Patch(ctx, blank(r.file.Cluster), client.RawPatch(types.MergePatchType, patch)); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("annotating %s: %w", label(r.file.Cluster), err)
	}
	return nil
}

// patchStatus applies edit to the current object with the name of o.
func patchStatus[T client.Object](ctx context.Context, api client.Client, o T, edit func(T)) error {
	err := retry.RetryOnConflict(onConflict, func() error {
		before := blank(o)
		if err := api.Get(ctx, client.ObjectKeyFromObject(o), before); err != nil {
			return err
		}
		after, _ := before.DeepCopyObject().(T)
		if edit(after); equality.Semantic.DeepEqual(before, client.Object(after)) {
			return nil
		}
		return api.Status().Patch(ctx, after, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}))
	})
	if err != nil {
		return fmt.Errorf("writing the status of %s: %w", label(o), err)
	}
	return nil
}
