// Package cordon copies the cordon of Kubernetes nodes to Node.status.cordoned, in clusters that set drainOnCordon.
package cordon

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/predicate"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/controllers/inventory"
	"github.com/quorate/quorate/internal/timing"
)

// pollInterval is how often the cordoned nodes are listed. The manager's cache holds only the Kubernetes nodes with the enrolment
// label, and a second watch would need permission to read nodes even where no Cluster sets the option.
const pollInterval = timing.CordonInterval

type reconciler struct {
	client client.Client
	// api reads from the API server, bypassing the cache.
	api client.Reader
	// inventory is what the other controllers read.
	inventory *inventory.Reader
}

// Setup adds the controller to the manager. It writes through c.
func Setup(mgr ctrl.Manager, c client.Client, reader *inventory.Reader) error {
	return ctrl.NewControllerManagedBy(mgr).
		Named("cordon").
		For(&v1alpha1.Cluster{}, builder.WithPredicates(predicate.GenerationChangedPredicate{})).
		Complete(&reconciler{client: c, api: mgr.GetAPIReader(), inventory: reader})
}

// Reconcile updates the Nodes of one cluster. It retries at a fixed interval: back-off after an outage would delay the next cordon.
func (r *reconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	var cluster v1alpha1.Cluster
	if err := r.client.Get(ctx, request.NamespacedName, &cluster); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	if err := r.update(ctx, &cluster); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to follow cordons; Nodes keep their present availability")
	}
	return ctrl.Result{RequeueAfter: pollInterval}, nil
}

func (r *reconciler) update(ctx context.Context, cluster *v1alpha1.Cluster) error {
	cordoned, err := r.cordonedHosts(ctx, cluster)
	if err != nil {
		return err
	}
	var nodes v1alpha1.NodeList
	if err := r.client.List(ctx, &nodes, client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("listing Nodes: %w", err)
	}

	var outdated []*v1alpha1.Node
	changes := map[string]bool{}
	for i := range nodes.Items {
		n := &nodes.Items[i]
		if want := cordoned[n.HostNameOrDefault()]; n.Spec.ClusterName == cluster.Name && n.Status.Cordoned != want {
			outdated = append(outdated, n)
			changes[n.Name] = want
		}
	}
	r.inventory.ExpectCordons(cluster.Name, changes)

	var errs []error
	for _, n := range outdated {
		changed := n.DeepCopy()
		changed.Status.Cordoned = changes[n.Name]
		if err := r.client.Status().Patch(ctx, changed, client.MergeFrom(n)); client.IgnoreNotFound(err) != nil {
			errs = append(errs, fmt.Errorf("writing status.cordoned of Node %s: %w", n.Name, err))
		}
	}
	return errors.Join(errs...)
}

func (r *reconciler) cordonedHosts(ctx context.Context, cluster *v1alpha1.Cluster) (map[string]bool, error) {
	cordoned := map[string]bool{}
	if !cluster.Spec.DrainOnCordon {
		return cordoned, nil
	}
	var hosts metav1.PartialObjectMetadataList
	hosts.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("NodeList"))
	if err := r.api.List(ctx, &hosts, client.MatchingFields{"spec.unschedulable": "true"}); err != nil {
		return nil, fmt.Errorf("listing cordoned Kubernetes nodes: %w", err)
	}
	for i := range hosts.Items {
		cordoned[hosts.Items[i].Name] = true
	}
	return cordoned, nil
}
