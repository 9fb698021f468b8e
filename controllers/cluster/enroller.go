package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/controllers/chronicle"
	"github.com/quorate/quorate/controllers/inventory"
	"github.com/quorate/quorate/pkg/enrolment"
	"github.com/quorate/quorate/pkg/status"
)

// Enroller makes a Node for each Kubernetes node that has the label of a cluster (pkg/enrolment), and keeps the condition NodesEnrolled. It changes
// no Node but for its own annotation, and deletes none.
type Enroller struct {
	Client client.Client
	// Reader reads Clusters, Nodes, and the Kubernetes nodes that have the label, if need be others too.
	Reader   client.Reader
	Recorder events.EventRecorder
	Clock    clock.PassiveClock
	// Label is the name of the label, such as v1alpha1.EnrolLabel.
	Label string
	// Precedence lets decisions go first; nil waits for nothing.
	Precedence *inventory.Precedence
}

// SetupWithManager starts the enroller with the manager.
func (e *Enroller) SetupWithManager(mgr ctrl.Manager) error {
	members := predicate.Funcs{UpdateFunc: func(event.UpdateEvent) bool { return false }} // who comes and goes, not how they are
	return ctrl.NewControllerManagedBy(mgr).
		Named("enroller").
		Watches(&corev1.Node{}, handler.EnqueueRequestsFromMapFunc(e.clusterOf), builder.WithPredicates(matters())).
		Watches(&v1alpha1.Cluster{}, &handler.EnqueueRequestForObject{}, builder.WithPredicates(predicate.GenerationChangedPredicate{})).
		Watches(&v1alpha1.Node{}, handler.EnqueueRequestsFromMapFunc(e.clustersOfAll), builder.WithPredicates(members)).
		Complete(e)
}

// matters lets through what changes whether, and how, a Kubernetes node becomes a Node: its kubelet writes its status all the time.
func matters() predicate.Predicate {
	return predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
		before, after := e.ObjectOld.(*corev1.Node), e.ObjectNew.(*corev1.Node)
		return !maps.Equal(before.Labels, after.Labels) || !slices.Equal(before.Status.Addresses, after.Status.Addresses) ||
			before.Annotations[v1alpha1.AddressesAnnotation] != after.Annotations[v1alpha1.AddressesAnnotation] ||
			before.DeletionTimestamp.IsZero() != after.DeletionTimestamp.IsZero()
	}}
}

// clusterOf is the cluster that a Kubernetes node's label names. A label that goes is told with the object as it was.
func (e *Enroller) clusterOf(_ context.Context, host client.Object) []reconcile.Request {
	name := host.GetLabels()[e.Label]
	if name == "" {
		return nil
	}
	return []reconcile.Request{{NamespacedName: types.NamespacedName{Name: name}}}
}

// clustersOfAll are all clusters that labels name: a Node that comes or goes may be what one of them has waited for.
// The Node's own cluster is among them, because its label may have been removed before the cache showed the Node.
func (e *Enroller) clustersOfAll(ctx context.Context, node client.Object) []reconcile.Request {
	all := []reconcile.Request{{NamespacedName: types.NamespacedName{Name: node.(*v1alpha1.Node).Spec.ClusterName}}}

	var hosts corev1.NodeList
	if err := e.Reader.List(ctx, &hosts, client.UnsafeDisableDeepCopy); err != nil {
		return all // they are listed anew, and each is then looked at
	}
	for i := range hosts.Items {
		all = append(all, e.clusterOf(ctx, &hosts.Items[i])...)
	}
	return all
}

// Reconcile enrols the Kubernetes nodes whose label names the cluster of the request. There may be no such Cluster: then they are told.
func (e *Enroller) Reconcile(ctx context.Context, request reconcile.Request) (ctrl.Result, error) {
	e.Precedence.Await(ctx)
	in, err := e.read(ctx, request.Name)
	if err != nil {
		return ctrl.Result{}, err
	}
	plan := enrolment.Make(in)
	var errs []error
	for _, n := range plan.Make {
		errs = append(errs, e.make(ctx, n))
	}
	for _, n := range plan.Unlabelled {
		errs = append(errs, e.unmark(ctx, n))
	}
	errs = append(errs, e.tell(ctx, in.Cluster, plan))
	if err := errors.Join(errs...); !apierrors.IsConflict(err) {
		return ctrl.Result{}, err
	}
	return ctrl.Result{RequeueAfter: time.Second}, nil
}

func (e *Enroller) read(ctx context.Context, name string) (*enrolment.Input, error) {
	in := &enrolment.Input{Label: e.Label, Name: name}
	cluster := &v1alpha1.Cluster{}
	switch err := e.Reader.Get(ctx, client.ObjectKey{Name: name}, cluster); {
	case err == nil:
		in.Cluster = cluster
	case !apierrors.IsNotFound(err):
		return nil, fmt.Errorf("reading cluster %s: %w", name, err)
	}
	var nodes v1alpha1.NodeList
	if err := e.Reader.List(ctx, &nodes, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("listing nodes: %w", err)
	}
	var hosts corev1.NodeList
	if err := e.Reader.List(ctx, &hosts, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("listing Kubernetes nodes: %w", err)
	}
	in.Nodes, in.Hosts = nodes.Items, hosts.Items
	return in, nil
}

func (e *Enroller) make(ctx context.Context, n *v1alpha1.Node) error {
	if err := e.Client.Create(ctx, n); apierrors.IsAlreadyExists(err) {
		return nil // the cache is behind, the watch brings the next round
	} else if err != nil {
		return aboutNode("creating", n, err)
	}
	chronicle.Emit(e.Recorder, n, []status.Event{status.Enrolled(n.Annotations[v1alpha1.EnrolledByAnnotation])})
	return nil
}

// unmark tells once that a Node stays without the label that it was made for.
func (e *Enroller) unmark(ctx context.Context, n *v1alpha1.Node) error {
	changed := n.DeepCopy()
	delete(changed.Annotations, v1alpha1.EnrolledByAnnotation)
	if err := e.Client.Patch(ctx, changed, client.MergeFromWithOptions(n, client.MergeFromWithOptimisticLock{})); err != nil {
		return aboutNode("removing the enrolment mark of", n, err)
	}
	chronicle.Emit(e.Recorder, changed, []status.Event{status.Unlabelled(n.Name, n.Annotations[v1alpha1.EnrolledByAnnotation])})
	return nil
}

func aboutNode(doing string, n *v1alpha1.Node, err error) error {
	if apierrors.IsNotFound(err) {
		return nil // it was deleted meanwhile
	}
	return fmt.Errorf("%s node %s: %w", doing, n.Name, err)
}

// tell says in the Cluster's condition, and to the Kubernetes nodes themselves when that changes, which of them cannot be enrolled.
func (e *Enroller) tell(ctx context.Context, before *v1alpha1.Cluster, plan *enrolment.Plan) error {
	if before != nil {
		written := before.DeepCopy()
		if !e.set(&written.Status.Conditions, written.Generation, plan.Condition()) {
			return nil
		}
		// With the resourceVersion: the list of conditions is written as a whole.
		if err := e.Client.Status().Patch(ctx, written, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})); err != nil {
			return client.IgnoreNotFound(fmt.Errorf("writing condition %s of cluster %s: %w", v1alpha1.ClusterConditionNodesEnrolled, before.Name, err))
		}
	}
	for _, r := range plan.Refused {
		chronicle.Emit(e.Recorder, r.Host, []status.Event{status.NotEnrolled(r.Message)})
	}
	return nil
}

// set reports whether anything has changed.
func (e *Enroller) set(conditions *[]metav1.Condition, generation int64, c *metav1.Condition) bool {
	if c == nil {
		return meta.RemoveStatusCondition(conditions, v1alpha1.ClusterConditionNodesEnrolled)
	}
	c.ObservedGeneration, c.LastTransitionTime = generation, metav1.Time{Time: e.Clock.Now().Truncate(time.Second)}
	return meta.SetStatusCondition(conditions, *c)
}
