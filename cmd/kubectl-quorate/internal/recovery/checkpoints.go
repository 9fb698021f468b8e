package recovery

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
)

// createWithCheckpoint creates a deleted resource under its former identity, by which the hosts find its last save. As a new
// resource it would start from whatever files its first owner has. It is offline until it has that identity.
func (r *rebuilder) createWithCheckpoint(ctx context.Context, saved *v1alpha1.Resource) error {
	offline := saved.DeepCopy()
	offline.Spec.DesiredState = v1alpha1.DesiredOffline
	if err := r.createAll(ctx, []client.Object{offline}); err != nil {
		return err
	}
	err := patchStatus(ctx, r.api, saved, func(o *v1alpha1.Resource) { o.Status.OriginalUID = string(saved.UID) })
	if err == nil && saved.Spec.DesiredState != v1alpha1.DesiredOffline {
		online := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"desiredState":"Online"}}`))
		err = r.api.Patch(ctx, blank(saved), online, client.FieldOwner(creator))
	}
	if err != nil {
		return fmt.Errorf("%s was created offline; delete it, and run the command again: %w", label(saved), err)
	}
	return nil
}
