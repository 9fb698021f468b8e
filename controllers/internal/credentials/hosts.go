package credentials

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/pki"
)

const (
	// joinGrace is how long a host stays trusted without a Node. Nobody could evict it.
	joinGrace = 24 * time.Hour
	// busyInterval applies during a key rotation and after an error, and idleInterval otherwise.
	busyInterval = 3 * time.Second
	idleInterval = 10 * time.Minute
)

// hosts keeps pki.Members in step with joins and evictions. It has one queue key, so it handles them one at a time.
type hosts struct {
	client client.Client
	// api bypasses the cache: a stale list of Nodes must never revoke a member.
	api client.Reader
	// dir is pki.ControlPlane.Dir, and self the node that runs the control plane.
	dir, self string
	now       func() time.Time
}

// SetupHosts adds the controller that admits and revokes the hosts of a standalone cluster.
func SetupHosts(mgr ctrl.Manager, pkiDir, self string) error {
	enqueue := handler.EnqueueRequestsFromMapFunc(func(context.Context, client.Object) []ctrl.Request { return []ctrl.Request{{}} })
	specChanges := builder.WithPredicates(predicate.GenerationChangedPredicate{})
	return ctrl.NewControllerManagedBy(mgr).Named("host-credentials").
		Watches(&signingRequest{}, enqueue).
		Watches(&v1alpha1.Cluster{}, enqueue, specChanges).
		Watches(&v1alpha1.Node{}, enqueue, specChanges).
		Complete(&hosts{client: mgr.GetClient(), api: mgr.GetAPIReader(), dir: pkiDir, self: self, now: time.Now})
}

// Reconcile retries at a fixed interval, because back-off would delay a revocation.
func (h *hosts) Reconcile(ctx context.Context, _ ctrl.Request) (ctrl.Result, error) {
	rotating, err := h.sync(ctx)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to update the hosts' credentials; joins and revocations are delayed")
		return ctrl.Result{RequeueAfter: busyInterval}, nil
	}
	if rotating {
		return ctrl.Result{RequeueAfter: busyInterval}, nil
	}
	return ctrl.Result{RequeueAfter: idleInterval}, nil
}

func (h *hosts) sync(ctx context.Context) (rotating bool, err error) {
	var nodes v1alpha1.NodeList
	if err := h.api.List(ctx, &nodes); err != nil {
		return false, fmt.Errorf("listing Nodes: %w", err)
	}
	self := findNode(nodes.Items, h.self)
	if self == nil {
		return false, nil // the objects are still being created or restored
	}
	var cluster v1alpha1.Cluster
	if err := h.api.Get(ctx, client.ObjectKey{Name: self.Spec.ClusterName}, &cluster); err != nil {
		return false, client.IgnoreNotFound(err)
	}
	var members pki.Members
	var revoked []string
	err = pki.UpdateMembers(ctx, h.dir, func(m *pki.Members) error {
		revoked = revokeDeparted(m, string(cluster.UID), nodes.Items, h.now())
		members = *m
		return nil
	})
	if err != nil {
		return false, err
	}
	if len(revoked) > 0 {
		ctrl.LoggerFrom(ctx).Info("Revoked the credentials of hosts that have no Node", "nodes", revoked)
	}
	// A revoked host may know any older token, so those go before a request to join is answered.
	if err := h.deleteTokensBefore(ctx, members.RevokedAt); err != nil {
		return false, err
	}
	rotating, err = h.rotateHeartbeatKey(ctx, &cluster, nodes.Items, members.RevokedAt)
	return rotating, errors.Join(err, h.answerJoins(ctx, &members, nodes.Items))
}

// revokeDeparted removes the hosts whose Node was deleted, or was never created, and returns their names.
func revokeDeparted(m *pki.Members, clusterUID string, nodes []v1alpha1.Node, now time.Time) (revoked []string) {
	for name, member := range m.Hosts {
		evicted := member.ClusterUID == clusterUID
		abandoned := member.ClusterUID == "" && now.Sub(member.AdmittedAt) > joinGrace
		switch {
		case findNode(nodes, name) != nil:
			member.ClusterUID = clusterUID
		case evicted || abandoned:
			delete(m.Hosts, name)
			revoked = append(revoked, name)
			continue
		case member.ClusterUID != "":
			// The Cluster was created again after a loss of etcd. This Node may be the next object to be restored.
			member.ClusterUID, member.AdmittedAt = "", now
		}
		m.Hosts[name] = member
	}
	clockSetBack := m.RevokedAt.After(now)
	if len(revoked) > 0 || clockSetBack {
		m.RevokedAt = now
	}
	return revoked
}

func findNode(nodes []v1alpha1.Node, name string) *v1alpha1.Node {
	if i := slices.IndexFunc(nodes, func(n v1alpha1.Node) bool { return n.Name == name }); i >= 0 {
		return &nodes[i]
	}
	return nil
}
