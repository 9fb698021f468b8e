package recovery

import (
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/backup"
	"github.com/quorate/quorate/internal/reinstate"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

// withData returns the saved resources that must not return as blank objects, and have not returned completely.
func (r *rebuilder) withData(all contents) []*v1alpha1.Resource {
	return slices.DeleteFunc(slices.Clone(r.file.Resources), func(saved *v1alpha1.Resource) bool {
		hasData := backup.HasHeldData(saved) || len(saved.Spec.Checkpoints) > 0
		there := all[label(saved)]
		return !hasData || isCore(saved) || there != nil && !reinstate.Unfinished(there)
	})
}

// undeleteData creates the deleted resources that have held data, with their statuses if the user may write those.
// Otherwise it annotates them in the backup, from which the caller creates them like any other object.
func (r *rebuilder) undeleteData(ctx context.Context, all contents) error {
	var withStatus []*v1alpha1.Resource
	for _, saved := range r.withData(all) {
		allowed, err := r.mayPatchStatus(ctx, "resources", client.ObjectKeyFromObject(saved))
		switch {
		case err != nil:
			return err
		case allowed:
			withStatus = append(withStatus, saved)
		case len(saved.Spec.Checkpoints) > 0:
			// No annotation can carry an identity: whoever chooses one can read any resource's checkpoint.
			return refused(fmt.Errorf("%s needs its former identity to find its checkpoint, and you may not patch its status: "+
				"use credentials with the role cluster-admin", label(saved)))
		case all[label(saved)] != nil:
			return refused(fmt.Errorf("an interrupted restore has left %s offline, and you may not patch its status: "+
				"delete it, and run the command again", label(saved)))
		default:
			metav1.SetMetaDataAnnotation(&saved.ObjectMeta, backup.HeldDataAnnotation, "true")
		}
	}

	for _, saved := range withStatus {
		if err := r.undelete(ctx, saved, all); err != nil {
			return err
		}
	}
	return nil
}

// undelete creates a resource that the hosts have stopped and forgotten. Only its checkpoint needs the former identity,
// and a resource that was renamed since the backup has taken that identity along.
func (r *rebuilder) undelete(ctx context.Context, saved *v1alpha1.Resource, all contents) error {
	renamed := slices.ContainsFunc(all.of(r.file.Cluster.Name).Resources, func(other *v1alpha1.Resource) bool {
		return other.Identity() == saved.Identity() && label(other) != label(saved)
	})
	if len(saved.Spec.Checkpoints) > 0 && !renamed {
		return r.createWithCheckpoint(ctx, saved)
	}

	anonymous := saved.DeepCopy()
	anonymous.UID = ""
	return r.reinstate(ctx, anonymous)
}

// createWithCheckpoint creates a deleted resource under its former identity, by which the hosts find its last save. As a new
// resource it would start from whatever files its first owner has.
func (r *rebuilder) createWithCheckpoint(ctx context.Context, saved *v1alpha1.Resource) error {
	saved = saved.DeepCopy()
	// Epochs order the saves, so a group that is created again must not count from 1 (O7).
	saved.Status.Epoch = max(saved.Status.Epoch, r.savedEpoch(saved))
	return r.reinstate(ctx, saved)
}

// reinstate creates a resource that no group holds.
func (r *rebuilder) reinstate(ctx context.Context, saved *v1alpha1.Resource) error {
	if err := r.createNamespace(ctx, saved.Namespace); err != nil {
		return err
	}
	saved.Status.GroupName = ""
	return reinstate.Resource(ctx, client.WithFieldOwner(r.api, creator), saved)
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
