// Package fieldowner protects the drains and other requests of older command lines from Flux, which removes the fields
// of every field manager whose name begins with "kubectl". It renames their field manager.
package fieldowner

import (
	"context"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/quorate/quorate/api/v1alpha1"
)

type key struct {
	client.ObjectKey
	kind string
}

// Renamer finds the objects as they enter a cache, and renames in the background.
type Renamer struct {
	scheme *runtime.Scheme
	queue  workqueue.TypedRateLimitingInterface[key]
}

// New returns a renamer for Quorate's kinds.
func New(scheme *runtime.Scheme) *Renamer {
	return &Renamer{scheme, workqueue.NewTypedRateLimitingQueue(workqueue.DefaultTypedControllerRateLimiter[key]())}
}

func isOld(e metav1.ManagedFieldsEntry) bool {
	return strings.TrimSuffix(e.Manager, ".exe") == "kubectl-quorate" && e.Subresource == ""
}

// Before returns a transform that looks at each object before next strips its managed fields.
func (r *Renamer) Before(next cache.TransformFunc) cache.TransformFunc {
	return func(in any) (any, error) {
		if o, ok := in.(client.Object); ok && slices.ContainsFunc(o.GetManagedFields(), isOld) {
			if kind, err := apiutil.GVKForObject(o, r.scheme); err == nil && kind.GroupVersion() == v1alpha1.SchemeGroupVersion {
				r.queue.Add(key{client.ObjectKeyFromObject(o), kind.Kind})
			}
		}
		return next(in)
	}
}

// Run renames until ctx ends. reader must not be the cache.
func (r *Renamer) Run(ctx context.Context, reader client.Reader, writer client.Writer) {
	context.AfterFunc(ctx, r.queue.ShutDown)
	for k, over := r.queue.Get(); !over; k, over = r.queue.Get() {
		if err := rename(ctx, reader, writer, k); client.IgnoreNotFound(err) != nil {
			log.FromContext(ctx).V(1).Info("Failed to rename a field manager; retrying", "name", k.Name, "cause", err.Error())
			r.queue.AddRateLimited(k)
		} else {
			r.queue.Forget(k)
		}
		r.queue.Done(k)
	}
}

func rename(ctx context.Context, reader client.Reader, writer client.Writer, k key) error {
	before := &metav1.PartialObjectMetadata{}
	before.SetGroupVersionKind(v1alpha1.SchemeGroupVersion.WithKind(k.kind))
	if err := reader.Get(ctx, k.ObjectKey, before); err != nil {
		return err
	}
	at := slices.IndexFunc(before.ManagedFields, isOld)
	if at < 0 {
		return nil
	}
	after := before.DeepCopy()
	after.ManagedFields[at].Manager = "quorate-cli-" + before.ResourceVersion // of two equal names, only one would stay
	return writer.Patch(ctx, after, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}))
}
