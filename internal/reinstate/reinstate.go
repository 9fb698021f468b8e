// Package reinstate creates a Resource from a backup, so that it cannot start before it has inherited its status.
package reinstate

import (
	"context"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/backup"
)

// conflicts paces the repetitions of a write while the manager writes the new object's status.
var conflicts = wait.Backoff{Steps: 30, Duration: 10 * time.Millisecond, Factor: 1.2, Jitter: 1}

// Unfinished reports whether Resource has created the object, and was interrupted.
func Unfinished(r client.Object) bool { return r.GetAnnotations()[v1alpha1.RecoveringAnnotation] != "" }

// Resource creates a saved resource. It can be repeated, and leaves a resource of another origin as it is.
//
// The API server ignores the status of a new object, and a resource that started without its status would create
// missing storage again, empty. So the object is offline and marked until it has that status.
func Resource(ctx context.Context, api client.Client, saved *v1alpha1.Resource) error {
	r := &v1alpha1.Resource{ObjectMeta: backup.Metadata(saved), Spec: *saved.Spec.DeepCopy()}
	r.ManagedFields = nil
	r.Spec.DesiredState = v1alpha1.DesiredOffline
	metav1.SetMetaDataAnnotation(&r.ObjectMeta, v1alpha1.RecoveringAnnotation, "true")

	err := client.IgnoreAlreadyExists(api.Create(ctx, r))
	if err == nil {
		err = retry.RetryOnConflict(conflicts, func() error { return complete(ctx, api, saved) })
	}
	if err != nil {
		return fmt.Errorf("restoring Resource %s: %w; run the command again", client.ObjectKeyFromObject(saved), err)
	}
	return nil
}

func complete(ctx context.Context, api client.Client, saved *v1alpha1.Resource) error {
	r := &v1alpha1.Resource{}
	if err := api.Get(ctx, client.ObjectKeyFromObject(saved), r); err != nil || !Unfinished(r) {
		return err
	}

	// If an operator has started the resource since an interruption, the hosts know it by its present identity.
	if !backup.HasHeldData(r) {
		before := r.DeepCopy()
		backup.Inherit(r, saved)
		if err := api.Status().Patch(ctx, r, unlessChanged(before)); err != nil {
			return err
		}
	}

	before := r.DeepCopy()
	delete(r.Annotations, v1alpha1.RecoveringAnnotation)
	if r.Spec.DesiredState == v1alpha1.DesiredOffline {
		r.Spec.DesiredState = saved.Spec.DesiredState
	}
	return api.Patch(ctx, r, unlessChanged(before))
}

func unlessChanged(before *v1alpha1.Resource) client.Patch {
	return client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})
}
