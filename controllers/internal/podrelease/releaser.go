// Package podrelease frees the pods and volumes of a host that is proven to be off. docs/how-to/kubernetes.md lists
// the steps.
package podrelease

import (
	"cmp"
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/podphase"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// MinDelay exceeds the 10 s between a kubelet's renewals.
	MinDelay = 12 * time.Second
	interval = 500 * time.Millisecond
	// recheck is the time for a kubelet that has just read its pods to show itself by a renewal.
	recheck = time.Second
	// cacheDelay is the time for Kubernetes' controllers to see a deletion.
	cacheDelay = 2 * time.Second
)

// Releaser runs on the leading manager. It reads Kubernetes' own objects only while a host is lost.
type Releaser struct {
	// Client reads from the cache, and Direct from the API server.
	Client   client.Client
	Direct   client.Reader
	Recorder events.EventRecorder
	Delay    time.Duration

	hosts map[string]*progress
}

type progress struct {
	lease leaseWatch
	// marked is when all pods had a deletion timestamp.
	marked time.Time
	// forced is when they were deleted by force, and deleted is their number.
	forced  time.Time
	deleted int
	failure string
}

// Start implements manager.Runnable.
func (r *Releaser) Start(ctx context.Context) error {
	for tick.Sleep(ctx, interval) == nil {
		limited, cancel := context.WithTimeout(ctx, r.Delay)
		r.round(limited, time.Now)
		cancel()
	}
	return nil
}

func (r *Releaser) round(ctx context.Context, now func() time.Time) {
	var list v1alpha1.NodeList
	if r.Client.List(ctx, &list, client.UnsafeDisableDeepCopy) != nil {
		return
	}
	var nodes []*v1alpha1.Node
	for i := range list.Items {
		nodes = append(nodes, &list.Items[i])
	}
	hosts := map[string]*progress{}
	for _, n := range nodes {
		lost := r.lost(ctx, n, nodes)
		if !lost && n.Annotations[podphase.Annotation] == "" {
			continue
		}
		p := r.hosts[n.Name]
		if p == nil {
			p = &progress{}
		}
		hosts[n.Name] = p
		err := r.advance(ctx, n.DeepCopy(), p, lost, now)
		if err != nil && !apierrors.IsConflict(err) && err.Error() != p.failure {
			p.failure = err.Error()
			r.Recorder.Eventf(n, nil, corev1.EventTypeWarning, "PodsNotReleased", "Release", "%.900s", err)
		}
	}
	r.hosts = hosts
}

func (r *Releaser) lost(ctx context.Context, n *v1alpha1.Node, nodes []*v1alpha1.Node) bool {
	if n.Status.State != v1alpha1.NodeDown || n.Spec.Maintenance {
		return false
	}
	var cluster v1alpha1.Cluster
	err := r.Client.Get(ctx, client.ObjectKey{Name: n.Spec.ClusterName}, &cluster)
	proven := n.Status.Fencing != nil && n.Status.Fencing.Generation >= n.Status.Generation
	return err == nil && !cluster.Spec.Maintenance && (proven || !snapshot.ShutDownAsPlanned(n, nodes))
}

func (r *Releaser) advance(ctx context.Context, n *v1alpha1.Node, p *progress, lost bool, now func() time.Time) error {
	host := &corev1.Node{}
	if err := r.Direct.Get(ctx, client.ObjectKey{Name: n.HostNameOrDefault()}, host); apierrors.IsNotFound(err) {
		return r.annotate(ctx, n, "")
	} else if err != nil {
		return err
	}
	tainted := slices.ContainsFunc(host.Spec.Taints, ownTaint)
	switch {
	case tainted && recovered(host):
		return r.setTaints(ctx, host, slices.DeleteFunc(slices.Clone(host.Spec.Taints), ownTaint))
	case !lost && !tainted:
		return r.annotate(ctx, n, "")
	case !lost || podphase.Of(n) == podphase.Released:
		return nil
	}
	var lease coordinationv1.Lease
	key := client.ObjectKey{Namespace: corev1.NamespaceNodeLease, Name: host.Name}
	if err := r.Direct.Get(ctx, key, &lease); err != nil {
		return err
	}
	f := &facts{node: n, host: host, silent: p.lease.silence(lease.ResourceVersion, now()) >= r.Delay}
	if err := r.annotate(ctx, n, f.phase()); err != nil || f.phase() != podphase.Deleting {
		p.marked = time.Time{}
		return err
	}
	return r.release(ctx, f, p, now)
}

// release takes two steps, because somebody may power the host on at any time. A kubelet that starts after the first
// step runs none of the pods. One that has started before it renews its Lease, which prevents the second.
func (r *Releaser) release(ctx context.Context, f *facts, p *progress, now func() time.Time) error {
	if p.marked.IsZero() {
		_, err := r.deletePods(ctx, f.host, false)
		if err == nil {
			p.marked = now()
			p.forced = time.Time{}
		}
		return err
	}
	if p.lease.last.Sub(p.marked) < recheck {
		return nil
	}
	if p.forced.IsZero() {
		count, err := r.vacate(ctx, f.host, corev1.TaintEffectNoSchedule)
		if err == nil {
			p.forced = now()
			p.deleted = count
		}
		return err
	}
	// For NoExecute, Kubernetes deletes the host's pods by name alone. That would hit a StatefulSet's replacement on
	// another host, so its controller gets the time to see that the pods are gone.
	if now().Sub(p.forced) < cacheDelay {
		return nil
	}
	if _, err := r.vacate(ctx, f.host, corev1.TaintEffectNoExecute); err != nil {
		return err
	}
	r.Recorder.Eventf(f.node, nil, corev1.EventTypeNormal, "PodsReleased", "Release",
		"the host is off (%s); pods deleted: %d", f.node.Status.Fencing.Proof, p.deleted)
	return r.annotate(ctx, f.node, podphase.Released)
}

// vacate taints the host, and deletes its pods by force. With either effect, Kubernetes detaches their volumes.
func (r *Releaser) vacate(ctx context.Context, host *corev1.Node, effect corev1.TaintEffect) (int, error) {
	taint := corev1.Taint{
		Key: corev1.TaintNodeOutOfService, Effect: effect, Value: taintPrefix + host.Status.NodeInfo.BootID,
	}
	suffices := func(t corev1.Taint) bool { return outOfService(t) || t.MatchTaint(&taint) }
	if !slices.ContainsFunc(host.Spec.Taints, suffices) {
		others := slices.DeleteFunc(slices.Clone(host.Spec.Taints), ownTaint)
		if err := r.setTaints(ctx, host, append(others, taint)); err != nil {
			return 0, err
		}
	}
	return r.deletePods(ctx, host, true)
}

func (r *Releaser) deletePods(ctx context.Context, host *corev1.Node, force bool) (count int, err error) {
	var pods corev1.PodList
	if err := r.Direct.List(ctx, &pods, client.MatchingFields{"spec.nodeName": host.Name}); err != nil {
		return 0, err
	}
	var deletions errgroup.Group
	deletions.SetLimit(16)
	for i := range pods.Items {
		pod := &pods.Items[i]
		if stays(pod) {
			continue
		}
		count++
		var grace int64
		if !force { // a grace period of 0 would force it
			grace = max(1, *cmp.Or(pod.Spec.TerminationGracePeriodSeconds, &grace))
		}
		deletions.Go(func() error {
			// A StatefulSet's replacement has the same name.
			err := r.Client.Delete(ctx, pod, client.Preconditions{UID: &pod.UID}, client.GracePeriodSeconds(grace))
			return client.IgnoreNotFound(err)
		})
	}
	return count, deletions.Wait()
}

func (r *Releaser) setTaints(ctx context.Context, host *corev1.Node, taints []corev1.Taint) error {
	patch := client.MergeFromWithOptions(host.DeepCopy(), client.MergeFromWithOptimisticLock{})
	host.Spec.Taints = taints
	return r.Client.Patch(ctx, host, patch)
}

func (r *Releaser) annotate(ctx context.Context, n *v1alpha1.Node, phase podphase.Phase) error {
	before := n.DeepCopy()
	delete(n.Annotations, podphase.Annotation)
	if phase != "" {
		metav1.SetMetaDataAnnotation(&n.ObjectMeta, podphase.Annotation, podphase.Value(n, phase))
	}
	if n.Annotations[podphase.Annotation] == before.Annotations[podphase.Annotation] {
		return nil
	}
	return r.Client.Patch(ctx, n, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}))
}
