package recovery

import (
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/internal/appliers"
)

// creator is the field manager of an object between its creation and returnFields.
const creator = "kubectl-quorate-recover"

// returnFields gives the fields of a re-created object back to the tools that applied them. The API server makes the creator the
// owner of every field, so this takes a second write. It does nothing if that was done, or if another client created the object.
func (r *rebuilder) returnFields(ctx context.Context, original client.Object) error {
	owners := appliers.Of(original)
	if len(owners) == 0 {
		return nil
	}
	isCreator := func(e metav1.ManagedFieldsEntry) bool { return e.Manager == creator }
	err := retry.RetryOnConflict(onConflict, func() error {
		before := blank(original)
		if err := r.api.Get(ctx, client.ObjectKeyFromObject(original), before); err != nil {
			return err
		}
		if !slices.ContainsFunc(before.GetManagedFields(), isCreator) {
			return nil
		}
		after, _ := before.DeepCopyObject().(client.Object)
		entries := slices.DeleteFunc(after.GetManagedFields(), isCreator)
		for _, owner := range owners {
			appliedSince := slices.ContainsFunc(appliers.Of(before), func(e metav1.ManagedFieldsEntry) bool { return e.Manager == owner.Manager })
			if !appliedSince {
				entries = append(entries, owner)
			}
		}
		after.SetManagedFields(entries)
		return r.api.Patch(ctx, after, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}))
	})
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("restoring the field managers of %s: %w", label(original), err)
	}
	return nil
}
