package rename

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/await"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/deletion"
	"github.com/quorate/quorate/internal/backup"
)

// Check has the API server validate each kind of write, so that a missing permission is found before anything stops.
func (p *Plan) Check(ctx context.Context, api client.Client) error {
	x := &execution{record: p.record, namespace: p.Namespace, api: client.NewDryRunClient(api), dryRun: true}
	if err := x.locate(ctx); err != nil || x.old == nil {
		return err
	}
	steps := []step{x.mark, x.retargetAll, x.create, x.deleteOld}
	if x.Kind == deletion.Resource {
		steps = []step{x.mark, x.retargetAll, x.checkStatusAccess, x.saveAndDelete, x.create}
	}
	return run(ctx, steps...)
}

// checkStatusAccess tries the permission that identify needs. Quorate's own roles do not grant it.
func (x *execution) checkStatusAccess(ctx context.Context) error {
	if err := x.api.Status().Patch(ctx, clone(x.old), client.MergeFrom(x.old)); err != nil {
		return fmt.Errorf("the identity passes through the status, which needs the role cluster-admin: %w", err)
	}
	return nil
}

// Execute renames the object. Each wait takes at most waiter.Timeout. api must not read from a cache.
func (p *Plan) Execute(ctx context.Context, api client.Client, waiter await.Waiter) error {
	x := &execution{record: p.record, namespace: p.Namespace, api: api, waiter: waiter}
	if err := x.locate(ctx); err != nil {
		return err
	}
	if !isReplaced(x.old, x.next) {
		if err := run(ctx, x.mark, x.awaitStopped); err != nil {
			return errors.Join(err, x.rollBack(ctx))
		}
	}
	steps := []step{x.create, x.retargetAll, x.awaitMoved, x.deleteOld, x.awaitGone, x.finish}
	if x.Kind == deletion.Resource {
		steps = []step{x.saveAndDelete, x.awaitGone, x.create, x.identify, x.retargetAll, x.forgetSaved, x.finish}
	}
	if err := run(ctx, steps...); err != nil {
		return fmt.Errorf("%w\n%s stays offline until you repeat the command, which finishes the rename", err, p.Target)
	}
	return nil
}

// execution is one attempt at a rename.
type execution struct {
	record
	namespace string
	api       client.Client
	waiter    await.Waiter
	dryRun    bool
	// old and next are the objects with the two names, as they were last read. Either may be nil.
	old, next client.Object
}

type step func(context.Context) error

func run(ctx context.Context, steps ...step) error {
	for _, s := range steps {
		if err := s(ctx); err != nil {
			return err
		}
	}
	return nil
}

// locate reads the objects with the two names.
func (x *execution) locate(ctx context.Context) error {
	old, oldErr := x.get(ctx, x.ref(x.From))
	next, nextErr := x.get(ctx, x.ref(x.To))
	if err := errors.Join(oldErr, nextErr); err != nil {
		return err
	}
	if err := x.checkNames(old, next); err != nil {
		return err
	}
	x.old, x.next = old, next
	return nil
}

// mark takes the old object offline and records the rename, in one write.
func (x *execution) mark(ctx context.Context) error {
	return x.edit(ctx, x.ref(x.From), func(old client.Object) error {
		if err := x.checkNames(old, nil); err != nil {
			return err
		}
		*desiredState(old) = v1alpha1.DesiredOffline
		return x.annotate(old)
	})
}

// annotate writes the record, unless that would overwrite the record of a concurrent rename.
func (x *execution) annotate(object client.Object) error {
	if other, _ := recordOf(object); other != nil && !x.isOn(object) {
		return other.unfinished(x.namespace)
	}
	x.writeTo(object)
	return nil
}

func (x *execution) rollBack(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), await.CleanupTimeout)
	defer cancel()
	err := x.edit(ctx, x.ref(x.From), x.release)
	if err == nil && x.Resource != nil { // an earlier attempt has saved the successor, and could not delete the resource
		err = x.forgetSaved(ctx)
	}
	if err != nil {
		return fmt.Errorf("the rollback failed, so %s may stay offline until you repeat the command: %w", x.ref(x.From), err)
	}
	return fmt.Errorf("rolled back: %s keeps its name and its desired state", x.ref(x.From))
}

func (x *execution) finish(ctx context.Context) error { return x.edit(ctx, x.ref(x.To), x.release) }

// release removes the record from an object and restores the desired state. A group returns to its node.
func (x *execution) release(object client.Object) error {
	if !x.isOn(object) {
		return nil
	}
	annotations := object.GetAnnotations()
	delete(annotations, annotation)
	if x.Online {
		*desiredState(object) = v1alpha1.DesiredOnline
	}
	if x.Online && x.Node != "" {
		annotations[v1alpha1.MoveToAnnotation] = x.Node + "/rename-" + strconv.FormatInt(time.Now().UnixNano(), 36)
	}
	return nil
}

// saveAndDelete stores a resource's successor in its group, and then deletes the resource unless it has changed since.
func (x *execution) saveAndDelete(ctx context.Context) error {
	return retry.RetryOnConflict(conflicts, func() error {
		if err := x.locate(ctx); err != nil || isReplaced(x.old, x.next) {
			return err
		}
		old := x.old.(*v1alpha1.Resource)
		x.Resource = successor(old, x.namespace, x.To).(*v1alpha1.Resource)
		backup.Inherit(x.Resource, old)
		if err := x.edit(ctx, x.group(), x.annotate); err != nil {
			return err
		}
		return x.api.Delete(ctx, old, client.Preconditions{UID: &x.UID, ResourceVersion: &old.ResourceVersion})
	})
}

// group is that of the saved resource.
func (x *execution) group() deletion.Ref {
	return deletion.Ref{Kind: deletion.Group, Name: x.Resource.Spec.GroupName}
}

func (x *execution) forgetSaved(ctx context.Context) error {
	return x.edit(ctx, x.group(), func(g client.Object) error {
		if x.isOn(g) {
			delete(g.GetAnnotations(), annotation)
		}
		return nil
	})
}

func (x *execution) create(ctx context.Context) error {
	if err := x.locate(ctx); err != nil {
		return err
	}
	var model client.Object
	switch {
	case x.Kind == deletion.Resource && x.Resource != nil:
		model = x.Resource
	case x.Kind == deletion.Group && (x.old != nil || x.next != nil):
		model = x.old
	default:
		return fmt.Errorf("somebody else has deleted %s", x.ref(x.From))
	}
	if x.next != nil {
		return nil
	}
	next := successor(model, x.namespace, x.To)
	x.writeTo(next)
	if err := x.api.Create(ctx, next); err != nil {
		return fmt.Errorf("creating %s: %w", x.ref(x.To), err)
	}
	return nil
}

// identify must precede the new resource's first start, which could otherwise format a missing disk.
func (x *execution) identify(ctx context.Context) error {
	return retry.RetryOnConflict(conflicts, func() error { return x.writeIdentity(ctx) })
}

func (x *execution) writeIdentity(ctx context.Context) error {
	if err := x.locate(ctx); err != nil {
		return err
	}
	next, exists := x.next.(*v1alpha1.Resource)
	if !exists {
		return fmt.Errorf("somebody else has deleted %s", x.ref(x.To))
	}
	if next.Status.OriginalUID != "" {
		return nil
	}
	before := next.DeepCopy()
	backup.Inherit(next, x.Resource)
	patch := client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})
	if err := x.api.Status().Patch(ctx, next, patch); err != nil {
		return fmt.Errorf("writing the identity of %s: %w", x.ref(x.To), err)
	}
	return nil
}

func (x *execution) retargetAll(ctx context.Context) error {
	objects, err := x.list(ctx)
	if err != nil {
		return err
	}
	for _, object := range objects {
		// The webhook lets a promotable resource change groups only when both are offline, which no dry run achieves.
		tooEarly := x.dryRun && x.Kind == deletion.Group && isPromotable(object)
		if tooEarly || len(x.retarget(object)) == 0 {
			continue
		}
		err := x.edit(ctx, refOf(object), func(now client.Object) error {
			x.retarget(now)
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (x *execution) deleteOld(ctx context.Context) error {
	if x.old == nil {
		return nil
	}
	if err := x.api.Delete(ctx, x.old, client.Preconditions{UID: &x.UID}); err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("deleting %s: %w", x.ref(x.From), err)
	}
	return nil
}
