package rename

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/deletion"
)

// conflicts bounds the repetitions of a write while agents and the manager update the object's status.
var conflicts = wait.Backoff{Steps: 20, Duration: 50 * time.Millisecond, Jitter: 1}

// get returns nil if the object does not exist.
func (x *execution) get(ctx context.Context, ref deletion.Ref) (client.Object, error) {
	var object client.Object = &v1alpha1.Resource{}
	if ref.Kind == deletion.Group {
		object = &v1alpha1.ResourceGroup{}
	}
	if err := x.api.Get(ctx, client.ObjectKey{Namespace: x.namespace, Name: ref.Name}, object); err != nil {
		return nil, client.IgnoreNotFound(err)
	}
	return object, nil
}

// list returns the groups and resources of the namespace.
func (x *execution) list(ctx context.Context) ([]client.Object, error) {
	var groups v1alpha1.ResourceGroupList
	var resources v1alpha1.ResourceList
	for _, list := range []client.ObjectList{&groups, &resources} {
		if err := x.api.List(ctx, list, client.InNamespace(x.namespace)); err != nil {
			return nil, fmt.Errorf("reading namespace %s: %w", x.namespace, err)
		}
	}
	var all []client.Object
	for i := range groups.Items {
		all = append(all, &groups.Items[i])
	}
	for i := range resources.Items {
		all = append(all, &resources.Items[i])
	}
	return all, nil
}

// edit changes the current version of an object.
func (x *execution) edit(ctx context.Context, ref deletion.Ref, change func(client.Object) error) error {
	err := retry.RetryOnConflict(conflicts, func() error {
		object, err := x.get(ctx, ref)
		if err != nil {
			return err
		}
		if object == nil {
			return fmt.Errorf("namespace %s has no such object any more", x.namespace)
		}
		before := clone(object)
		if err := change(object); err != nil {
			return err
		}
		return x.api.Patch(ctx, object, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}))
	})
	if err != nil {
		return fmt.Errorf("editing %s: %w", ref, err)
	}
	return nil
}
