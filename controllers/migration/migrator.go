package migration

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/util/retry"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/controllers/inventory"
	"github.com/quorate/quorate/internal/tick"
)

const (
	// interval is between two looks at the definitions, retryInterval after a look that has failed.
	interval, retryInterval = 10 * time.Minute, time.Minute
	// Settling is how long after it was seen a change of a definition has reached every API server: one that has not heard of it goes on writing
	// the version before.
	Settling = 30 * time.Second
	// stretch is after how many objects the definition tells how far the migration is.
	stretch = 100
)

// kinds are ours, as their definitions begin.
var kinds = []string{"clusters", "nodes", "quorumconfigs", "resourcegroups", "resources"}

// Reasons of the condition StorageMigrating of a CustomResourceDefinition.
const (
	reasonRunning   = "MigrationRunning"
	reasonSucceeded = "MigrationSucceeded"
	reasonFailed    = "MigrationFailed"
)

// Migrator looks after the stored versions while its manager leads. It does nothing while there is one.
type Migrator struct {
	Client client.Client
	// Reader reads from the API server: definitions are large, and looked at rarely.
	Reader client.Reader
	Clock  clock.PassiveClock
	// Precedence lets decisions go first; nil waits for nothing.
	Precedence *inventory.Precedence
	// Settling is the constant of that name, but in tests.
	Settling time.Duration
}

// Start implements manager.Runnable: it looks until ctx ends. Who has just begun to lead has other things to do first.
func (m *Migrator) Start(ctx context.Context) error {
	for next := m.Settling; pause(ctx, next); {
		next = interval
		for _, kind := range kinds {
			if err := m.Migrate(ctx, kind+"."+v1alpha1.GroupName); err != nil && ctx.Err() == nil {
				log.FromContext(ctx).Error(err, "Failed to migrate stored objects to the current version; will retry", "definition", kind)
				next = retryInterval
			}
		}
	}
	return nil
}

// pause returns false when ctx has ended.
func pause(ctx context.Context, d time.Duration) bool {
	return tick.Sleep(ctx, d) == nil
}

// Migrate writes all objects of a definition anew if some may be stored in an older version, and then takes that version off the list. It may be
// ended at any point and begun again: what is stored in the present version already is not written by the API server.
func (m *Migrator) Migrate(ctx context.Context, definition string) error {
	m.Precedence.Await(ctx)
	crd := &apiextensionsv1.CustomResourceDefinition{}
	if err := m.Reader.Get(ctx, client.ObjectKey{Name: definition}, crd); err != nil {
		return fmt.Errorf("reading CRD %s: %w", definition, err)
	}
	v := versionsOf(crd)
	if len(crd.Status.StoredVersions) == 1 && crd.Status.StoredVersions[0] == v.stored {
		return nil
	}
	if err := m.tell(ctx, crd, apiextensionsv1.ConditionTrue, reasonRunning, "migrating objects to version "+v.stored); err != nil {
		return err
	}
	if !pause(ctx, m.Settling) {
		return context.Cause(ctx)
	}
	written, err := m.rewrite(ctx, crd, v)
	if err != nil {
		return errors.Join(err, m.tell(ctx, crd, apiextensionsv1.ConditionFalse, reasonFailed,
			fmt.Sprintf("%d objects were migrated to version %s; will retry: %v", written, v.stored, err)))
	}
	// With the resourceVersion: when the definition has changed meanwhile, all begins anew.
	before := crd.DeepCopy()
	crd.Status.StoredVersions = []string{v.stored}
	setCondition(crd, m.Clock.Now(), apiextensionsv1.ConditionFalse, reasonSucceeded, fmt.Sprintf("all %d objects are stored in version %s", written, v.stored))
	if err := m.Client.Status().Patch(ctx, crd, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})); err != nil {
		return fmt.Errorf("removing old stored versions from CRD %s: %w", definition, err)
	}
	log.FromContext(ctx).Info("Migrated all stored objects to the current version", "definition", definition, "version", v.stored, "objects", written)
	return nil
}

// rewrite writes every object, and tells how many. One that cannot be written does not keep the others from it.
func (m *Migrator) rewrite(ctx context.Context, crd *apiextensionsv1.CustomResourceDefinition, v versions) (written int, err error) {
	list := &metav1.PartialObjectMetadataList{}
	kind := schema.GroupVersionKind{Group: crd.Spec.Group, Version: v.stored, Kind: crd.Spec.Names.Kind}
	list.SetGroupVersionKind(kind.GroupVersion().WithKind(crd.Spec.Names.ListKind))
	// All at once: what continues a list that is read in pages is good for some minutes only.
	if err := m.Reader.List(ctx, list); err != nil {
		return 0, fmt.Errorf("listing objects of %s: %w", crd.Name, err)
	}
	var first error
	for i := range list.Items {
		if i > 0 && i%stretch == 0 {
			message := fmt.Sprintf("%d of %d objects were migrated to version %s", written, len(list.Items), v.stored)
			if err := m.tell(ctx, crd, apiextensionsv1.ConditionTrue, reasonRunning, message); err != nil {
				return written, err
			}
		}
		m.Precedence.Await(ctx)
		if ctx.Err() != nil {
			return written, context.Cause(ctx)
		}
		o := &list.Items[i]
		o.SetGroupVersionKind(kind)
		if err := m.write(ctx, o, v); err == nil {
			written++
		} else if first == nil {
			first = fmt.Errorf("%s %s could not be written: %w", kind.Kind, strings.TrimPrefix(client.ObjectKeyFromObject(o).String(), "/"), err)
		}
	}
	return written, first
}

// write has the API server store an object anew, by a change of nothing but the versions in its managed fields.
func (m *Migrator) write(ctx context.Context, o *metav1.PartialObjectMetadata, v versions) error {
	again := false
	err := retry.RetryOnConflict(retry.DefaultBackoff, func() error {
		if again {
			if err := m.Reader.Get(ctx, client.ObjectKeyFromObject(o), o); err != nil {
				return err
			}
		}
		again = true
		before := o.DeepCopy()
		o.ManagedFields = v.rename(o.ManagedFields)
		return m.Client.Patch(ctx, o, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}))
	})
	if apierrors.IsNotFound(err) {
		return nil // it was deleted meanwhile
	}
	return err
}

// tell writes how far the migration is into the definition.
func (m *Migrator) tell(ctx context.Context, crd *apiextensionsv1.CustomResourceDefinition, status apiextensionsv1.ConditionStatus, reason, message string) error {
	before := crd.DeepCopy()
	setCondition(crd, m.Clock.Now(), status, reason, message)
	if err := m.Client.Status().Patch(ctx, crd, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})); err != nil {
		return fmt.Errorf("writing the status of CRD %s: %w", crd.Name, err)
	}
	return nil
}

func setCondition(crd *apiextensionsv1.CustomResourceDefinition, now time.Time, status apiextensionsv1.ConditionStatus, reason, message string) {
	c := apiextensionsv1.CustomResourceDefinitionCondition{
		Type: apiextensionsv1.StorageMigrating, Status: status, Reason: reason, Message: message[:min(len(message), 1024)],
		LastTransitionTime: metav1.Time{Time: now}, ObservedGeneration: crd.Generation,
	}
	at := slices.IndexFunc(crd.Status.Conditions, func(c apiextensionsv1.CustomResourceDefinitionCondition) bool {
		return c.Type == apiextensionsv1.StorageMigrating
	})
	if at < 0 {
		crd.Status.Conditions = append(crd.Status.Conditions, c)
		return
	}
	if crd.Status.Conditions[at].Status == status {
		c.LastTransitionTime = crd.Status.Conditions[at].LastTransitionTime
	}
	crd.Status.Conditions[at] = c
}
