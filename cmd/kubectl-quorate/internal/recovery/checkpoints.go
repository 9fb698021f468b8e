package recovery

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

// createWithCheckpoint creates a deleted resource under its former identity, by which the hosts find its last save. As a new
// resource it would start from whatever files its first owner has. It is offline until it has that identity.
func (r *rebuilder) createWithCheckpoint(ctx context.Context, saved *v1alpha1.Resource) error {
	offline := saved.DeepCopy()
	offline.Spec.DesiredState = v1alpha1.DesiredOffline
	if err := r.createAll(ctx, []client.Object{offline}); err != nil {
		return err
	}
	err := patchStatus(ctx, r.api, saved, func(o *v1alpha1.Resource) {
		o.Status.OriginalUID = string(saved.UID)
		// Epochs order the saves, so a group that is created again must not count from 1 (O7).
		o.Status.Epoch = max(o.Status.Epoch, r.savedEpoch(saved))
	})
	if err == nil && saved.Spec.DesiredState != v1alpha1.DesiredOffline {
		online := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"desiredState":"Online"}}`))
		err = r.api.Patch(ctx, blank(saved), online, client.FieldOwner(creator))
	}
	if err != nil {
		return fmt.Errorf("%s was created offline; delete it, and run the command again: %w", label(saved), err)
	}
	return nil
}

// savedEpoch returns the epoch of the resource's group in the backup.
func (r *rebuilder) savedEpoch(resource *v1alpha1.Resource) int64 {
	for _, g := range r.file.Groups {
		if snapshot.Key(g) == snapshot.GroupKeyOf(resource) {
			return replica.EpochOf(g)
		}
	}
	return 0
}
